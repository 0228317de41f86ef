import Dispatching
import Execution
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What the daemon's `VolumeAgent` holds in memory. A crash loses it.
struct SimulatedVolumeAgent {
    var table = VolumeJobTable()
    var orders = VolumeOrders()
    /// The report that awaits its answer. A node sends one at a time.
    var call: VolumeCall?
    var isWoken: Bool = false
    var isReportWanted: Bool = false
    /// Counts reports, and so tells the latest answer and timer from earlier ones.
    var serial: Int = 0
    var backoff = Backoff(initial: .milliseconds(500), maximum: .seconds(15))
    var cancelled: Set<ObjectID> = []
}

struct VolumeCall {
    var node: Int
    var boot: Int
    var serial: Int
    var manager: Int
    var report: VolumeReport
    /// The volumes that removed tasks had left by then.
    var left: [String: Bool]
}

enum VolumeHappening {
    case wake(node: Int, boot: Int)
    case timer(node: Int, boot: Int, serial: Int)
    case report(VolumeCall)
    /// Nil if the call has failed.
    case answer(VolumeCall, VolumeOrders?)
    case passEnds(node: Int, boot: Int, VolumeOperation)
    /// The leader wakes the nodes that it waits for.
    case reminder
    case ambush
}

/// The world's part of the volumes. Nothing here draws a random number before a task has one.
struct SimulatedVolumes {
    var check = VolumeDataCheck()
    var verdicts = MountVerdictCheck()
    var homes = HomeCheck()
    /// The reports that a manager is writing to the store, by ticket.
    var openCalls: [UInt64: VolumeCall] = [:]
    var isReminding: Bool = false
    /// The node that stays drained after the faults.
    var drainedAtRest: ObjectID?
    /// The next crash of a move, and for how long its victim stays down.
    var ambush: (crash: MoveCrash, milliseconds: Int64)?
    var crashes: Set<MoveCrash> = []
}

/// The node's half of the protocol, as the daemon's `VolumeFeature`, `VolumeAgent` and `LocalVolumeKeeper` do it.
extension World {
    private static let callTimeout: Int64 = 10_000_000_000

    mutating func perform(_ happening: VolumeHappening) throws(Violation) {
        if let (node, boot) = happening.receiver {
            guard nodes[node].isUp, nodes[node].boot == boot else { return }
            guard nodes[node].pausedUntil <= now else {
                return schedule(.volumes(happening), after: nodes[node].pausedUntil - now)
            }
        }
        switch happening {
        case .wake(let node, _): reportVolumes(of: node, evenIfEmpty: true)
        case .timer(let node, _, let serial): if nodes[node].volumeAgent.serial == serial { reportVolumes(of: node) }
        case .report(let call): try receive(call)
        case .answer(let call, let orders): try finish(call, with: orders)
        case .passEnds(let node, _, let operation):
            let isCancelled: Bool = nodes[node].volumeAgent.cancelled.remove(operation.id) != nil
            let result = isCancelled ? VolumeStepResult(error: "cancelled") : try work(on: operation, at: node)
            note("\(nodes[node].id) ends \(operation.phase) of \(operation.id.prefix(5)) \(result.error ?? "")")
            nodes[node].volumeAgent.table.finish(operation.id, result)
            reportVolumes(of: node, evenIfEmpty: true)
        case .reminder:
            schedule(.volumes(.reminder), after: 3_000_000_000)
            guard let leader, let store = nodes[leader].machine?.store else { return }
            wake(VolumeDispatch(store).awaitedNodes, from: leader)
        case .ambush: springAmbush()
        }
    }

    // MARK: The manager

    mutating func wakeVolumeAgents(after commit: Commit, from node: Int) {
        guard nodes[node].machine?.isLeader == true, let store = nodes[node].machine?.store else { return }
        wake(VolumeDispatch(store).nodes(concernedBy: commit), from: node)
    }

    mutating func wake(_ ids: Set<ObjectID>, from sender: Int) {
        for node in ids.sorted().compactMap(index(of:)) {
            guard let delay = callDelay(sender, node) else { continue }
            schedule(.volumes(.wake(node: node, boot: nodes[node].boot)), after: delay)
        }
    }

    /// Nil if the message is lost.
    private mutating func callDelay(_ from: Int, _ to: Int) -> Int64? {
        from == to ? 0 : network.delays(from, to, loss: network.messageLoss, mayDouble: false, using: &generator).first
    }

    private mutating func receive(_ call: VolumeCall) throws(Violation) {
        guard nodes[call.manager].machine?.isLeader == true, nodes[call.manager].pausedUntil <= now else {
            return answer(call, isServed: false)
        }
        let id: ObjectID = nodes[call.node].id
        guard VolumeReportIntake(call.report, from: id, at: clocks(of: call.manager).1).changes(checker.truth),
            let request = try? LeaderCommand.volume(.report(node: id, call.report)).request()
        else { return answer(call, isServed: true) }
        let ticket: UInt64 = clients.begin(.other, at: call.manager)
        volumes.openCalls[ticket] = call
        try step(call.manager, .request(ticket: ticket, request, freshTokens: nil))
    }

    mutating func answerVolumeReport(_ ticket: UInt64, _ result: Result<ControlResponse, SwarmError>) {
        guard let call = volumes.openCalls.removeValue(forKey: ticket) else { return }
        answer(call, isServed: (try? result.get()) != nil)
    }

    /// The agreed state stands for a linearizable read.
    private mutating func answer(_ call: VolumeCall, isServed: Bool) {
        guard let delay = callDelay(call.manager, call.node) else { return }
        let orders: VolumeOrders? =
            isServed ? VolumeDispatch(checker.truth).orders(for: nodes[call.node].id, after: call.report) : nil
        schedule(.volumes(.answer(call, orders)), after: delay)
    }

    // MARK: The node

    mutating func reportVolumes(of node: Int, evenIfEmpty: Bool = false) {
        var agent: SimulatedVolumeAgent = nodes[node].volumeAgent
        defer { nodes[node].volumeAgent = agent }
        agent.isReportWanted = agent.isReportWanted || evenIfEmpty
        agent.isWoken = agent.call != nil
        guard agent.call == nil else { return }
        var report: VolumeReport = nodes[node].volumeDisk.report(at: now)
        report.steps = agent.table.steps
        let left: [String: Bool] = nodes[node].volumeDisk.left
        guard agent.isReportWanted || agent.orders != VolumeOrders() || report != VolumeReport() || !left.isEmpty else {
            return
        }
        let manager: Int? = nodes[node].machine?.session.session.flatMap { index(of: $0.leader.nodeID) }
        agent.serial += 1
        let call = VolumeCall(
            node: node, boot: nodes[node].boot, serial: agent.serial, manager: manager ?? node, report: report,
            left: left)
        (agent.call, agent.isReportWanted) = (call, false)
        guard let manager, let delay = callDelay(node, manager) else {
            return schedule(.volumes(.answer(call, nil)), after: 200_000_000)
        }
        schedule(.volumes(.report(call)), after: delay)
        schedule(.volumes(.answer(call, nil)), after: Self.callTimeout)
    }

    private mutating func finish(_ call: VolumeCall, with orders: VolumeOrders?) throws(Violation) {
        let node: Int = call.node
        guard nodes[node].volumeAgent.call?.serial == call.serial else { return }
        if let orders {
            try follow(orders, after: call.report, on: node)
            settle(call.left, after: orders, on: node)
        }
        var agent: SimulatedVolumeAgent = nodes[node].volumeAgent
        (agent.call, agent.isReportWanted) = (nil, agent.isReportWanted || orders == nil)
        var delay: Duration = agent.orders.jobs.isEmpty ? .seconds(60) : .seconds(5)
        if orders?.isSettled == true {
            agent.backoff.reset()
        } else {
            delay = min(agent.backoff.next(using: &generator), delay)
        }
        nodes[node].volumeAgent = agent
        schedule(.volumes(.timer(node: node, boot: call.boot, serial: call.serial)), after: delay.wholeNanoseconds)
        if agent.isWoken { reportVolumes(of: node) }
    }

    private mutating func follow(_ orders: VolumeOrders, after report: VolumeReport, on node: Int) throws(Violation) {
        for claim in orders.unconfirmed {
            nodes[node].volumeDisk.bringBack(for: claim)
            renameVolume(for: claim, on: node)
        }
        var disk: VolumeDisk = nodes[node].volumeDisk
        for claim in orders.unconfirmed
        where claim.origin == .staged || claim.origin == .existing && disk.volumes[claim.name] != nil {
            _ = disk.satisfy(claim, isStarting: true)
        }
        for outdated in orders.outdated where disk.volumes[outdated.name]?.marker?.copy == outdated.copy {
            guard users(of: outdated.name, on: node).allSatisfy({ $0.info.state == .exited }) else { continue }
            note("\(nodes[node].id) sets \(outdated.name) aside")
            disk.setAside(outdated.name, until: outdated.wasMoved ? now + VolumeDisk.movedCopyLifetime : nil)
        }
        var deleted: [VolumeDisk.OldCopy] = []
        disk.oldCopies.removeAll { copy in
            guard orders.deletable.contains(copy.name), copy.expiresAt ?? .max <= now else { return false }
            deleted.append(copy)
            return true
        }
        let needed: Set<ObjectID> = nodes[node].volumeAgent.table.busy
            .union(orders.jobs.map(\.operation.id) + orders.unconfirmed.map(\.copy.id))
        for operation in report.staged where !needed.contains(operation) { disk.staging[operation] = nil }
        nodes[node].volumeDisk = disk
        try volumes.check.checkKept(after: deleted, in: self)
        if disk.report(at: now).held != report.held { nodes[node].volumeAgent.isWoken = true }
        nodes[node].volumeAgent.orders = orders
        for effect in nodes[node].volumeAgent.table.follow(orders.jobs) {
            switch effect {
            case .cancel(let id): nodes[node].volumeAgent.cancelled.insert(id)
            case .start(let job): begin(job.operation, on: node)
            }
        }
    }

    /// Makes old copies of the volumes that tasks had left before the orders, which have not claimed them.
    private mutating func settle(_ left: [String: Bool], after orders: VolumeOrders, on node: Int) {
        for (name, isCache) in left.sorted(by: { $0.key < $1.key })
        where !orders.unconfirmed.contains(where: { $0.name == name }) {
            if nodes[node].volumeDisk.volumes[name]?.marker == nil {
                guard users(of: name, on: node).isEmpty else { continue }
                note("\(nodes[node].id) sets \(name) aside, which no slot has")
                nodes[node].volumeDisk.setAside(name, until: isCache ? now + VolumeDisk.movedCopyLifetime : nil)
            }
            nodes[node].volumeDisk.left[name] = nil
        }
    }

    func users(of name: String, on node: Int) -> [SimulatedNode.Container] {
        nodes[node].containers.values.filter { container in
            container.info.request?.spec.mounts?.contains { $0.source == name } == true
                || nodes[node].volumeDisk.mounts[container.info.id]?.contains { $0.finding.source == name } == true
        }
    }

    func unsettledVolumes(_ store: ObjectStore) -> String? {
        if let operation = store.volumes.operations.first(where: \.isActive) {
            return "the \(operation.action) of \(operation.names) is \(operation.phase)"
        }
        return nodes.first { $0.isUp && !$0.volumeDisk.staging.isEmpty }.map { "\($0.id) has staged data" }
    }
}

extension VolumeHappening {
    /// The life of the daemon that it is meant for.
    fileprivate var receiver: (node: Int, boot: Int)? {
        switch self {
        case .wake(let node, let boot), .timer(let node, let boot, _), .passEnds(let node, let boot, _): (node, boot)
        case .answer(let call, _): (call.node, call.boot)
        case .report, .reminder, .ambush: nil
        }
    }
}
