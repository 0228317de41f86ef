import Consensus
import DequeModule
import Dispatching
import Membership
import Store
import SwarmCore
import SwarmModel

/// What comes next, after every event.
extension NodeMachine {
    mutating func proceed(at now: Instant, time: Timestamp) -> [NodeEffect] {
        var effects = forwardWaiting(at: now) + askWaitingReads(at: now, time)
        if manager != nil { effects += lead(at: now, time: time) }
        effects += finishDemotions(at: now)
        guard savingSnapshot == nil, isManager, isLogLong || lacksImage || lacksAuthority,
            let term = raft.log.term(at: store.index)
        else { return effects }
        let members = raft.membership(at: store.index)
        // As of its last change a manager that has just come may know no members, and storage could not read that back.
        guard !members.voters.isEmpty else { return effects }
        (savingSnapshot, savedAuthority) = (store.index, authority)
        effects.append(.saveSnapshot(store, index: store.index, term: term, members))
        return effects
    }

    /// The epoch of the CA's key with which this node can certify itself by its store; nil when it cannot.
    var authority: UInt64? {
        guard let cluster = store.cluster, cluster.rootKey != nil, store.nodes[nodeID]?.spec.role == "manager"
        else { return nil }
        return cluster.rootEpoch ?? 0
    }

    /// When all managers were off until their certificates had ended, none of them believes another, and none knows
    /// more to be agreed on than its snapshot holds: each must be able to certify itself from that.
    private var lacksAuthority: Bool {
        let epoch = store.cluster?.rootEpoch ?? 0
        return savedAuthority != epoch && store.index > lastSnapshot && !raft.membership.isOnly(raft.id)
            && authority != nil
    }

    /// Entries after which there is another snapshot, however small they are.
    ///
    /// What `swarm update --snapshot-interval` asks for is kept to the entry. Docker's default is nobody's wish, and
    /// leaves it to the node: a snapshot costs as much as the store is large, so it must be earned by as much log, and
    /// writes to a large store cost no more than those to a small one.
    private var snapshotInterval: LogIndex {
        let asked = store.cluster?.spec.raft?.snapshotInterval ?? 0
        guard asked > 0, asked != Self.snapshotIntervalOfDocker else {
            return max(setup.snapshotInterval, LogIndex(2 * store.count))
        }
        return asked
    }
    private static let snapshotIntervalOfDocker = ClusterSpec().withDefaults().raft?.snapshotInterval

    private var isLogLong: Bool {
        guard store.index > lastSnapshot else { return false }
        return store.index - lastSnapshot >= snapshotInterval
            || raft.log.bytes - bytesAtSnapshot >= max(setup.snapshotBytes, 2 * (raft.snapshot?.image.count ?? 0))
            // However large the store is: a full log takes no more writes. The other half is for those that come while
            // the snapshot is written.
            || raft.log.bytes >= setup.raft.logBytesMax / 2
    }

    /// A new manager needs what is no longer in the log, and there is no image to give to it.
    private var lacksImage: Bool {
        raft.isLeader && raft.membership.members.count > 1 && raft.snapshot == nil
            && raft.log.snapshotIndex > 0
            && store.index > lastSnapshot
    }

    private mutating func lead(at now: Instant, time: Timestamp) -> [NodeEffect] {
        var effects: [NodeEffect] = trackRoutes(at: now) + confirmLeases(at: now, time)
        manager?.noticeClock(time, isPlanning: planning != nil)
        manager?.settled.clock.read(time, at: now)
        // Interpreting a write may end this leadership.
        while manager?.pipeline.hasRoom == true {
            let batch = nextBatch(at: now, time, &effects)
            guard !batch.isEmpty else { break }
            let end = raft.log.lastIndex + LogIndex(batch.count)
            let proposed = raft.receive(.proposeAll(batch), at: now)
            // What was refused is tried again after the next event.
            let isTaken = raft.log.lastIndex == end
            effects += interpret(proposed, at: now, time)
            guard isTaken else { break }
        }
        guard manager != nil else { return effects }
        effects += changeManagers(at: now, time)
        if let round = manager?.dispatcher.beginRound(store, at: now) { effects.append(.dispatch(round)) }
        if let revisit = manager?.revisitAt, revisit <= time {
            manager?.revisitAt = nil
            manager?.needsPlan = true
        }
        if let manager, manager.needsPlan, planning == nil, manager.plan.isEmpty,
            manager.pipeline.store.cluster != nil
        {
            var base = manager.pipeline.store
            base.settled = manager.settled
            self.manager?.needsPlan = false
            self.manager?.planBase = base
            planning = manager.claim
            effects.append(.plan(base, facts, maximumActions: manager.maximumActions, seed: generator.next()))
        }
        return effects
    }

    /// A plan that came too late must not come too late again.
    private var isHoldingStatuses: Bool {
        guard let manager, manager.holdsStatuses else { return false }
        return planning != nil || !manager.plan.isEmpty
    }

    private var view: ClusterView {
        ClusterView(
            nodeID: nodeID, dead: deadNodes, left: leftNodes, configuration: raft.membership,
            isForced: isForced, managerAddresses: managerAddresses, absent: absentNodes,
            alive: Set((gossip?.members ?? []).lazy.filter(\.isPresent).map(\.id)),
            exited: Set(hosts.filter(\.value.hasRefused).keys))
    }

    /// Where members of gossip serve their peers; what the store says of an address may be old.
    private var managerAddresses: [ObjectID: String] {
        var addresses: [ObjectID: String] = [:]
        for member in gossip?.members ?? [] where member.contact.metadata.role == .manager {
            addresses[member.id] = member.contact.metadata.addresses.first
        }
        return addresses
    }

    /// The migration first, then requests, what agents reported, the nodes' status, and the plan; each from the store
    /// that the one before it leaves behind.
    private mutating func nextBatch(
        at now: Instant, _ time: Timestamp, _ effects: inout [NodeEffect]
    ) -> [Proposal] {
        // While leadership is handed over all of it waits, for the next leader or for this one when nobody takes over.
        guard !raft.isHandingOver else { return [] }
        var batch: [Proposal] = []
        var bytes = 0
        effects += migrate(at: time, &batch)
        let takesRequests =
            manager.map { manager in
                // With what goes anyway they cost no sync of their own.
                manager.pipeline.isWorthBatch(of: waiting.count) || !manager.statuses.isEmpty && !isHoldingStatuses
                    || !manager.plan.isEmpty || !manager.nodesToCheck.isEmpty
            } ?? false
        while takesRequests, batch.count < Pipeline.writesPerBatchMax, bytes < Pipeline.batchBytesMax,
            manager?.pipeline.hasRoom == true, let pending = requestShares.next(from: &waiting)
        {
            guard let write = prepare(pending, time, &effects) else { continue }
            effects += append(write, to: &batch)
            bytes += batch.last?.payload.count ?? 0
        }
        if !isHoldingStatuses, let (write, owed) = manager?.nextStatuses(time: time) {
            if let write { effects += append(write, to: &batch) }
            if manager?.pipeline.isEmpty == false, !owed.isEmpty {
                manager?.pipeline.hold(.receipts(owed))
            } else if let messages = manager?.dispatcher.committed(owed) {
                effects += post(messages)
            }
        }
        if manager?.nodesToCheck.isEmpty == false || (manager?.checkNodesAt.map { $0 <= now } ?? false) {
            let view = self.view
            var actions = manager?.nodeActions(view, at: now, time: time) ?? []
            let expired = manager?.expiredLeases(at: now, time: time)
            actions += expired?.actions ?? []
            for (question, node) in expired?.questions ?? [] { effects += post(.witness(question), to: node) }
            isForced = isForced && store.nodes.isEmpty
            if !actions.isEmpty {
                effects += append(
                    Pipeline.Write(transaction: Transaction(actions: actions, time: time)), to: &batch)
            }
        }
        effects += migrate(at: time, &batch)
        let plan = nextPlan()
        if !plan.isEmpty {
            let write = Pipeline.Write(transaction: Transaction(actions: plan, time: time))
            let payload = codec.encode(write.transaction)
            if manager?.mustPlanLess(than: plan.count, payload.count) == false {
                effects += append(write, payload, to: &batch)
            }
        }
        // After the plan, which these writes would make stale.
        if !isHoldingStatuses, manager?.routes.hasResults == true, let ahead = manager?.pipeline.store,
            let actions = manager?.routes.takeResults(for: ahead, limit: Planner.maximumActions), !actions.isEmpty
        {
            effects += append(Pipeline.Write(transaction: Transaction(actions: actions, time: time)), to: &batch)
        }
        if !isHoldingStatuses, manager?.fences.isDue == true, let ahead = manager?.pipeline.store,
            let actions = manager?.fences.takeActions(for: ahead), !actions.isEmpty
        {
            effects += append(Pipeline.Write(transaction: Transaction(actions: actions, time: time)), to: &batch)
        }
        if !batch.isEmpty { manager?.pipeline.endBatch() }
        return batch
    }

    private mutating func migrate(at time: Timestamp, _ batch: inout [Proposal]) -> [NodeEffect] {
        guard manager?.migration.isDue == true, let ahead = manager?.pipeline.store,
            let actions = manager?.migration.takeActions(for: ahead), !actions.isEmpty
        else { return [] }
        return append(Pipeline.Write(transaction: Transaction(actions: actions, time: time)), to: &batch)
    }

    private mutating func nextPlan() -> [StoreAction] {
        guard let plan = manager?.plan, !plan.isEmpty else { return [] }
        guard mutations.contains(.appliesPlansInPart) else {
            let kept: [StoreAction] = manager?.takePlan() ?? []
            return FenceKeeper.adding(to: kept, in: manager?.pipeline.store ?? store)
        }
        manager?.plan = []
        return plan
    }

    /// A request as a write; nil when it changes nothing, or must be refused.
    private mutating func prepare(
        _ pending: PendingRequest, _ time: Timestamp, _ effects: inout [NodeEffect]
    ) -> Pipeline.Write? {
        guard var ahead = manager?.pipeline.store else { return nil }
        if !planMutations.isEmpty { ahead.mutations = planMutations }
        let result: Result<ControlResponse, SwarmError>
        switch pending.body {
        case .bootstrap(let actions):
            return Pipeline.Write(
                transaction: Transaction(actions: actions, time: time),
                respond: (pending.origin, .created(nodeID, warnings: [])))
        case .request(let request, let tokens, let principal):
            var handler = RequestHandler(store: ahead, time: time, nodeID: nodeID, freshTokens: tokens)
            handler.principal = principal
            handler.unreachable = deadNodes.union(absentNodes).union(manager?.levels.outdated ?? [])
            if case .updateNode = request { handler.voters = certainVoters(ahead) }
            if case .removeNode(let id, _, _) = request {
                handler.isTargetVoting = raft.membership.isVoter(Self.memberID(of: id))
            }
            do throws(SwarmError) {
                let outcome = try handler.handle(request, using: &generator)
                guard outcome.actions.isEmpty else {
                    var transaction = Transaction(actions: outcome.actions, time: time)
                    let (node, epoch) = (pending.origin.peer ?? nodeID, epoch)
                    transaction.author = manager?.authors.pack(principal, of: request, on: node, epoch, in: ahead)
                    return Pipeline.Write(transaction: transaction, respond: (pending.origin, outcome.response))
                }
                result = .success(outcome.response)
            } catch { result = .failure(error) }
        }
        if manager?.pipeline.isEmpty == true || mutations.contains(.answersFromSpeculation) {
            effects += answer(pending.origin, result)
        } else {
            manager?.pipeline.hold(.answer(pending, result))
        }
        return nil
    }

    /// Who votes now and will after a change that is under way.
    private func certainVoters(_ store: ObjectStore) -> Set<ObjectID> {
        let members = raft.membership
        let certain = members.isJoint ? members.voters.intersection(members.outgoing) : members.voters
        return Set(store.nodes.ids.filter { certain.contains(Self.memberID(of: $0)) })
    }

    /// - Parameter encoded: the transaction's bytes, where they are known.
    private mutating func append(
        _ prepared: Pipeline.Write, _ encoded: [UInt8]? = nil, to batch: inout [Proposal]
    ) -> [NodeEffect] {
        let payload = encoded ?? codec.encode(prepared.transaction)
        if payload.count > Pipeline.writeBytesMax, prepared.respond == nil, prepared.transaction.actions.count > 1 {
            return prepared.cut(payload.count).flatMap { append($0, to: &batch) }
        }
        let largest = setup.raft.payloadBytesMax
        guard payload.count <= largest else {
            let text = "the change has \(payload.count) bytes, and the limit for one commit is \(largest)"
            let error = SwarmError(.invalidArgument, text)
            return prepared.respond.map { answer($0.origin, .failure(error)) } ?? []
        }
        var write = prepared
        nextTicket += 1
        (write.ticket, write.index) = (nextTicket, raft.log.lastIndex + LogIndex(batch.count) + 1)
        var early: [NodeEffect] = []
        if mutations.contains(.answersBeforeAgreement), let (origin, response) = write.respond {
            early = answer(origin, .success(response))
            write.respond = nil
        }
        batch.append(Proposal(payload: payload, ticket: nextTicket))
        if let commit = manager?.pipeline.add(write), let store = manager?.pipeline.store {
            if commit.concernsPlanner(of: store) { manager?.needsPlan = true }
            manager?.migration.note(commit, leadingTo: store)
        }
        return early
    }

    /// Makes consensus follow the roles in the store, one change at a time.
    private mutating func changeManagers(at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        guard let manager, manager.mustCheckVoters, manager.membershipTicket == nil, manager.membershipAt <= now
        else { return [] }
        guard let voters = manager.wantedVoters(store, view) else {
            self.manager?.mustCheckVoters = false
            self.manager?.membershipsInVain = 0
            return []
        }
        nextTicket += 1
        self.manager?.membershipTicket = nextTicket
        self.manager?.membershipAt = now + ManagerMachine.membershipRetry
        let change = RaftEvent.reconfigure(voters: voters, learners: [], ticket: nextTicket)
        return interpret(raft.receive(change, at: now), at: now, time)
    }
}

extension Commit {
    /// Whether any of it may lead to another plan; secrets and configs never do.
    fileprivate func concernsPlanner(of store: ObjectStore) -> Bool {
        changes.contains { change in
            switch change.after?.kind ?? change.before?.kind {
            case .secret, .config, nil: false
            case .resource: change.isPlannedResource
            case .task: !change.isProgress(in: store)
            case .cluster, .node, .service, .network: true
            }
        }
    }
}

extension StoreChange {
    fileprivate var isPlannedResource: Bool {
        guard case .resource(let resource)? = after ?? before else { return false }
        return [TrackedVolume.kind, VolumeOperation.kind, VolumeSurvey.kind, ImposedRules.policyKind]
            .contains(resource.spec.kind)
    }

    /// The planner ignores an assigned task that is starting, unless an update waits for that task to run.
    fileprivate func isProgress(in store: ObjectStore) -> Bool {
        guard case .task(let old)? = before, case .task(let new)? = after else { return false }
        guard old.desiredState == new.desiredState, old.nodeID == new.nodeID, old.status.state >= .assigned else {
            return false
        }
        if new.status.roleReport != nil, new.status.state == .running { return false }
        // The stop of another task may wait for this one.
        if new.status.state == .running, new.options.disruptionMax != nil { return false }
        if new.partnerID != nil || new.sidecars != nil,
            new.status.state == .running || old.takesSidecars != new.takesSidecars
        {
            return false
        }
        if new.hasFoundData, old.status.mounts != new.status.mounts || old.status.state != new.status.state {
            return false
        }
        // A move waits for prepared tasks, and a record for the first start.
        if new.volumeClaims != nil, old.status.state != new.status.state, new.status.state >= .ready { return false }
        if new.status.state < .running { return new.status.state != .ready || !new.isStandby }
        // Only the task's own node acts on the progress of a drain.
        if new.desiredState >= .shutdown, old.status.state == new.status.state { return true }
        guard old.status.state < .running, new.status.state == .running, let service = new.serviceID else {
            return false
        }
        var isAwaited = false
        var room = Int.max
        store.services.visit(service) {
            isAwaited = ["updating", "rollback_started"].contains($0.updateStatus?.state)
            if $0.spec.mode.replicated != nil { room = Int(clamping: $0.spec.replicas) }
        }
        guard !isAwaited else { return false }
        // With start-first, the task's predecessor stops now, even if the update has been paused.
        guard store.wantedTasks.isAloneInSlot(new) else { return false }
        // A drain or a scale-down may keep another task for as long as it is the only one that serves.
        return store.wantedTasks.count(ofService: service) <= room
    }
}
