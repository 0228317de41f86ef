import Admission
import Edge
package import Store
package import SwarmCore
package import SwarmModel

/// Computes the verdict of a service. Lists, `explain`, the waits, the dashboard and the metrics all show this one.
package struct ServiceJudge: Sendable {
    private static let obstacles: [StatusReason: String] = [
        .noAddress: "a network has no free address", .noSuitableNode: "no node is suitable",
        .hostPortInUse: "its host port is in use", .maxReplicas: "the nodes have their most replicas",
        .volumeLost: "a volume is lost", .volumeWait: "a volume is not available",
        .volumeNode: "the node with its volumes is not available", .awaitsStorage: "its storage has another writer",
        .folderNode: "the node with its folder cannot run it",
        .notReady: "a task is not ready", .quarantined: "a task is quarantined",
        .unhealthy: "a task has failed its health check", .exited: "a task has exited",
        .nodeOutOfMemory: "a task's node ran out of memory", .nodeDiskFull: "a node has no disk space for its task",
        .filledDisk: "a task was filling its node's disk",
        .outOfMemory: "a task ran out of memory", .noSuchImage: "the image was not found",
        .imageLookupFailed: "the image could not be looked up", .mountFailed: "a mount has failed",
        .registryLimit: "the registry limits pulls", .loginRefused: "the registry login has expired or is wrong",
        .loginRequired: "the image needs a registry login, or does not exist",
        .portInUse: "a published port is in use", .commandFailed: "the command cannot start",
        .nodeSilent: "a node is down", .containerLost: "a task was lost with its node",
        .taskFailed: "a task has failed", .fenced: "a task's lease has ended",
        .awaitsSidecar: "a sidecar is not ready", .stoppingSidecars: "a task has exited",
    ]

    private let store: ObjectStore
    private let now: Timestamp
    var routes: RouteReview

    package init(_ store: ObjectStore, at now: Timestamp) {
        (self.store, self.now, routes) = (store, now, RouteReview(store))
    }

    package mutating func verdict(of service: Service) -> ServiceVerdict {
        guard !service.spec.isExternal else { return ServiceVerdict(.external) }
        if service.spec.isSidecar, store.partner(of: service.spec) == nil {
            return ServiceVerdict(.down, .noPartner, "its stack has no service \(service.spec.options.sidecarOf ?? "")")
        }
        let slots: SlotCensus = SlotCensus(of: service, in: store, at: now)
        if slots.serving == 0, slots.active > 0, let wait = VolumeWriters(store).oldService(awaitedBy: service) {
            return ServiceVerdict(.down, .awaitsOldService, "it waits " + wait.text, remedy: wait.remedy)
        }
        guard !service.spec.isJob else { return Self.verdict(ofJob: service, slots) }
        guard slots.serving > 0 else { return Self.verdict(ofIdle: service, slots) }
        guard slots.silent < slots.serving else {
            return ServiceVerdict(.unknown, .nodeSilent, "the nodes of its tasks do not respond")
        }
        if let name = service.spec.labels?[SidecarRules.requiredLabel],
            store.services.named(name)?.spec.isSidecar(of: service.spec) != true
        {
            return ServiceVerdict(
                .degraded, .awaitsSidecar, "its sidecar \(name) is missing", remedy: "Deploy its stack again.")
        }
        if let roles = RoleCensus(of: service, in: store)?.verdict(at: now) { return roles }
        let (tasks, review) = (Self.verdict(ofServing: service, slots), routes.review(service.spec))
        let hasPorts: Bool = service.spec.endpointSpec?.ports?.isEmpty == false || slots.hasListeners
        guard hasPorts || !review.routes.isEmpty || review.failure != nil else { return tasks }
        let ports: PortCensus = PortCensus(of: service.id, in: store)
        var verdict: ServiceVerdict = tasks
        if let reach = reachability(of: service, ports, review, otherwise: tasks.state) {
            let tasksComeFirst: Bool = tasks.isProblem || tasks.state == .starting && !reach.isProblem
            if reach.state == .unreachable || !tasksComeFirst { verdict = reach }
            verdict.missingPorts = ports.gaps.isEmpty ? nil : ports.gaps.map(\.port).sorted()
            verdict.isServer = ports.gaps.contains(where: \.isMeantToBeOpen) ? true : nil
        }
        return AddressCensus(of: service, in: store).verdict(otherwise: verdict, hasRoutes: !review.routes.isEmpty)
    }

    private static func verdict(ofIdle service: Service, _ slots: SlotCensus) -> ServiceVerdict {
        if let release = service.releaseVerdict { return release }
        guard slots.wanted > 0 else {
            return service.spec.isGlobal
                ? ServiceVerdict(.down, .noSuitableNode, "no node has a task of it") : ServiceVerdict(.stopped)
        }
        guard slots.finished < slots.wanted else { return ServiceVerdict(.completed) }
        let isStuck: Bool = service.updateStatus?.isPaused == true
        return shortfall(slots.obstacle != nil || isStuck ? .down : .starting, slots)
    }

    private static func verdict(ofServing service: Service, _ slots: SlotCensus) -> ServiceVerdict {
        let isShort: Bool = slots.serving + slots.finished < slots.wanted
        if isShort, slots.obstacle != nil { return shortfall(.degraded, slots) }
        if slots.silent > 0 { return ServiceVerdict(.degraded, .nodeSilent, "the node of a task does not respond") }
        if let status = service.updateStatus, status.isPaused {
            return ServiceVerdict(
                .degraded, .updatePaused, "its \(status.isRollback ? "rollback" : "update") is paused")
        }
        if slots.recentEnds >= SlotCensus.restartLoop.count { return restarting }
        return isShort ? shortfall(.starting, slots) : ServiceVerdict(slots.areAllChecked ? .healthy : .running)
    }

    private static func verdict(ofJob service: Service, _ slots: SlotCensus) -> ServiceVerdict {
        let cause: String? = slots.obstacle.flatMap { obstacles[$0] }
        if slots.active > 0 {
            if slots.recentEnds >= SlotCensus.restartLoop.count { return restarting }
            guard slots.serving == 0 else { return ServiceVerdict(.running) }
            return ServiceVerdict(slots.obstacle == nil ? .starting : .degraded, slots.obstacle, cause)
        }
        if let failure = JobFailure(of: service) {
            let text: String = "run \(failure.run) " + (failure.isMissed ? "was missed" : "has failed")
            return ServiceVerdict(.failed, failure.isMissed ? .missedDeadline : .taskFailed, text)
        }
        if service.spec.isScheduledJob { return ServiceVerdict(.scheduled) }
        if slots.obstacle != nil { return ServiceVerdict(.failed, slots.obstacle, cause) }
        return ServiceVerdict(slots.finished > 0 ? .completed : .stopped)
    }

    private static var restarting: ServiceVerdict {
        ServiceVerdict(.degraded, .restarting, "several of its tasks have ended in the last two minutes")
    }

    private static func shortfall(_ state: ServiceVerdict.State, _ slots: SlotCensus) -> ServiceVerdict {
        let cause: String = slots.obstacle.flatMap { obstacles[$0] }.map { "; " + $0 } ?? ""
        let count: String = "\(slots.serving) of \(Wording.count(slots.wanted, "task")) serving"
        return ServiceVerdict(state, slots.obstacle, count + cause)
    }

    /// Nil if nothing is known to keep clients from the tasks.
    private func reachability(
        of service: Service, _ ports: PortCensus, _ review: RouteReview.Result, otherwise: ServiceVerdict.State
    ) -> ServiceVerdict? {
        let isPublished: Bool = (service.spec.endpointSpec?.ports ?? []).contains {
            TaskPort(targetOf: $0).map { ports.isClosedEverywhere($0, for: .published) } != true
        }
        let isRouted: Bool =
            review.routes.isEmpty
            ? review.failure == nil && ports.hasOpenPort
            : routes.isEdgeServing
                && review.routes.contains { route in
                    review.failure(of: route) == nil
                        && !route.ports.contains { ports.isClosedEverywhere($0, for: .routed) }
                }
        let mayBeTunneled: Bool = ports.hasSidecars && ports.gaps.contains { $0.reason == .loopbackOnly }
        let state: ServiceVerdict.State = isPublished || isRouted || mayBeTunneled ? .degraded : .unreachable
        if let problem = review.failure {
            return ServiceVerdict(state, .badRoute, problem.text, remedy: problem.remedySentence)
        }
        let isEdgeDown: Bool = !review.routes.isEmpty && !routes.isEdgeServing
        guard let gap = ports.gaps.first, !(isEdgeDown && ports.isHarmless(gap)) else {
            let remedy: String = "See `swarmctl explain edge`."
            return isEdgeDown ? ServiceVerdict(state, .edgeDown, "the edge has no ready task", remedy: remedy) : nil
        }
        return ServiceVerdict(
            !gap.isOverdue ? .starting : ports.isHarmless(gap) ? otherwise : state, gap.reason, ports.describe(gap),
            remedy: gap.remedy)
    }
}

extension RouteProblem {
    var remedySentence: String { remedy.prefix(1).uppercased() + remedy.dropFirst() + "." }
}
