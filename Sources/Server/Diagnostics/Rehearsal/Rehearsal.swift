package import APITypes
package import Admission
import Edge
package import Scheduling
package import Store
package import SwarmCore
package import SwarmModel
package import SwarmNode

/// Plays a change on a copy of the store, through the leader's own checks and planner, and says what users notice.
package struct Rehearsal {
    package struct Limits {
        package var maximumPlans: Int = 20_000
        /// Asked before each plan.
        package var hasExpired: () -> Bool = { false }
        /// Asked before each write. Their checks go on after the last plan, until this is true.
        package var haveChecksExpired: () -> Bool = { false }

        package init() {}
    }

    package static let maximumSteps: Int = 5000
    static let maximumFindings: Int = 500

    private let start: RehearsedSwarm
    private let principal: Principal
    private var swarm: RehearsedSwarm
    private let limits: Limits
    private var findings: [ChangeFinding] = []
    /// The warnings of the last write of each subject.
    private var warnings: [ChangeFinding.Subject: [ChangeFinding]] = [:]
    private var refused: Set<ChangeFinding.Subject> = []
    /// Whether admission has refused the writes together, as for a stack's quota.
    private var isRefusedWhole: Bool = false
    private var hasSkippedChecks: Bool = false
    private var skipsCanaries: Bool = false

    /// The stack whose files the request deploys.
    package private(set) var stack: PlannedStack?
    /// The state after the steps so far.
    package var store: ObjectStore { swarm.store }

    package init(
        _ store: ObjectStore, at now: Timestamp, for principal: Principal, loads: [ObjectID: NodeLoad] = [:],
        limits: Limits = Limits()
    ) {
        start = RehearsedSwarm(store, at: now, loads: loads, limits: limits)
        (self.principal, swarm) = (principal, start)
        self.limits = limits
    }

    package func play(_ request: RehearsalRequest) -> RehearsalReport {
        var rehearsal: Rehearsal = self
        rehearsal.check(request)
        for step in request.steps {
            if let write = rehearsal.request(for: step) { rehearsal.submit(write, for: step, as: principal) }
        }
        return rehearsal.finish()
    }

    /// The node dies now, and does not return.
    package func play(losing id: ObjectID) -> RehearsalReport {
        guard let node = store.nodes[id] else { return RehearsalReport() }
        var rehearsal: Rehearsal = self
        rehearsal.noteData(on: node, isRemoval: true)
        rehearsal.swarm.lose(node)
        let managers: [Node] = store.nodes.sorted.filter { $0.spec.role == "manager" }
        let left: Int = managers.count { $0.id != id && !$0.isDown && $0.managerStatus?.reachability != "unreachable" }
        guard node.spec.role == "manager", left <= managers.count / 2 else { return rehearsal.finish() }
        let text: String =
            "the managers lose their quorum (\(left) of \(managers.count) are left), so no task is replaced and "
            + "nothing can be changed. Running tasks go on"
        let outages: [ChangeFinding] = rehearsal.swarm.trace.interrupted.sorted().filter(isVisible).map {
            ChangeFinding(.harm, .stop, service: $0, "service \($0) is left with no serving task")
        }
        let quorum = ChangeFinding(.harm, .quorum, about: .swarm, text, remedy: "Keep three managers or more")
        return rehearsal.report([quorum] + outages + rehearsal.findings)
    }

    // MARK: Step by step, for a caller with checks of its own

    /// Judges the writes together. Call it before the first step. It returns the admission policy's decisions.
    @discardableResult
    package mutating func check(_ request: RehearsalRequest) -> [Verdict] {
        var writes: DeploymentReview = request.writes
        writes.services = writes.services?.map(PredefinedNetwork.naming)
        if let asked = request.stack {
            let removed: [String] = request.steps.compactMap { step in
                guard case .remove(.service, let name) = step else { return nil }
                return name
            }
            stack = PlannedStack(
                asked.name, inFiles: Set(asked.services), written: writes.services ?? [], removed: Set(removed),
                in: store, for: principal)
            skipsCanaries = asked.skipsCanaries == true
        }
        let together = DeploymentCheck(writes, of: stack, in: store, for: principal)
        for finding in together.findings {
            if finding.code == .admission, finding.severity == .warning {
                warnings[finding.subject, default: []].append(finding)
            } else {
                add(finding)
            }
        }
        let subjects: Set<ChangeFinding.Subject> = Set(request.steps.map { $0.subject(in: store) })
        isRefusedWhole = findings.contains { $0.code == .admission && !subjects.contains($0.subject) }
        return together.verdicts
    }

    /// Whether no check has refused the service so far.
    package func accepts(service name: String) -> Bool { !refused.contains(.service(name)) }

    /// What the image policies have refused so far, for the audit log.
    package var imageRefusals: [String] { findings.filter { $0.code == .image }.map(\.text) }

    package mutating func add(_ finding: ChangeFinding) {
        findings.append(finding)
        if finding.severity == .refusal, finding.code != .prune { refused.insert(finding.subject) }
    }

    /// Nil if the step writes nothing.
    package mutating func request(for step: RehearsalRequest.Step) -> ControlRequest? {
        hasSkippedChecks = hasSkippedChecks || limits.haveChecksExpired()
        guard !hasSkippedChecks, !([step.subject(in: store)] + step.prerequisites).contains(where: refused.contains)
        else { return nil }
        switch step {
        case .wait, .remove(.network, _), .remove(.secret, _), .remove(.config, _):
            // What a refused write still uses is no further reason.
            guard refused.isEmpty else { return nil }
            swarm.settle()
            // Without the planner, the old tasks seem to use it for ever.
            guard !swarm.isCutShort else { return nil }
        default: break
        }
        do { return try step.request(in: store, for: principal) } catch {
            refuse(step, error)
            return nil
        }
    }

    /// Returns whether it was accepted.
    @discardableResult
    package mutating func submit(_ request: ControlRequest, for step: RehearsalRequest.Step, as caller: Principal)
        -> Bool
    {
        let earlier: ObjectStore = store
        let outcome: RequestHandler.Outcome
        do throws(SwarmError) {
            let (approved, caller): (ControlRequest, Principal) = try approvingImage(of: request, as: caller)
            outcome = try swarm.submit(approved, as: caller)
        } catch {
            refuse(step, error)
            return false
        }
        for refusal in outcome.refusals { refuse(step, refusal.error, code: refusal.code) }
        guard outcome.refusals.isEmpty else { return false }
        warnings[step.subject(in: store)] = nil
        if case .created(_, let texts) = outcome.response { warn(texts, about: step) }
        switch step {
        case .updateNode(let id, let spec) where spec.availability == "drain":
            if let node = earlier.nodes[id] { noteData(on: node, isRemoval: false) }
        case .removeNode(let id, _): if let node = earlier.nodes[id] { noteData(on: node, isRemoval: true) }
        default: break
        }
        return true
    }

    package mutating func refuse(_ step: RehearsalRequest.Step, _ error: SwarmError, code: ChangeFinding.Code? = nil) {
        let subject: ChangeFinding.Subject = step.subject(in: store)
        // One of the writes is the first to exceed what the stack may have, and that is no further reason.
        guard !isRefusedWhole || error.code != .permissionDenied || code != nil else {
            refused.insert(subject)
            return
        }
        let effect: String = step.code == .prune ? " cannot be pruned, so the deployment ends with an error" : ""
        add(
            ChangeFinding(
                .refusal, code ?? step.code, about: subject, services: step.serviceName.map { [$0] } ?? [],
                "\(subject)\(effect): \(error.message)"))
    }

    package mutating func warn(_ texts: [String], about step: RehearsalRequest.Step) {
        let subject: ChangeFinding.Subject = step.subject(in: store)
        let services: [String] = step.serviceName.map { [$0] } ?? []
        warnings[subject, default: []] += texts.map {
            ChangeFinding(.warning, .write, about: subject, services: services, $0)
        }
    }

    /// The harm to data of the steps so far, as far as the store shows.
    package var dataHarms: [DataHarm] { refused.isEmpty ? swarm.dataHarms(for: principal) : [] }

    /// A change that is refused has no effects.
    ///
    /// `harms` are the ``dataHarms``, if the caller has them, and `contents` what the nodes have in their volumes.
    package mutating func finish(_ harms: [DataHarm]? = nil, given contents: VolumeContents = VolumeContents())
        -> RehearsalReport
    {
        findings += routeFindings
        // The data of a node that stays is not at risk.
        guard refused.isEmpty else { return report(findings.filter { $0.severity != .harm }) }
        for harm in harms ?? dataHarms where !contents.disproves(harm) {
            var finding = ChangeFinding(.harm, .dataLoss, service: harm.service, harm.text)
            finding.needsConsent = true
            findings.append(finding)
        }
        guard store.index != start.store.index else { return report(findings) }
        swarm.settle()
        var found: [ChangeFinding] = ownEffects() + chosenPortFindings
        if swarm.isCutShort {
            found += NodeFit.findings(about: writtenServices.map(\.spec), on: store.nodes.sorted)
        }
        if skipsCanaries {
            // The rehearsal stops at a canary's step, which this deployment skips.
            let held: Set<String> = Set(writtenServices.filter { $0.canary != nil }.map(\.spec.name))
            found.removeAll { $0.severity == .warning && $0.code == .waiting && !held.isDisjoint(with: $0.services) }
        }
        return report(found + findings)
    }

    // MARK: The report

    private var writtenServices: [Service] { swarm.trace.written.sorted().compactMap(store.services.named) }

    /// A route can need a middleware of a later write, so routes are reviewed last.
    private var routeFindings: [ChangeFinding] {
        var review = RouteReview(store)
        let written: [ChangeFinding] = writtenServices.flatMap { review.findings(about: $0.spec, isWritten: true) }
        // A refused write leaves out what its neighbours' routes may need.
        let kept: [Service] = refused.isEmpty ? stack?.kept ?? [] : []
        return written + kept.flatMap { review.findings(about: $0.spec, isWritten: false) }
    }

    /// A write cannot warn of a port whose number the planner chooses afterwards.
    private var chosenPortFindings: [ChangeFinding] {
        let firewalls = ClosedPorts(store.nodes.sorted)
        guard !firewalls.isEmpty else { return [] }
        return writtenServices.flatMap { written -> [ChangeFinding] in
            let held: [PortConfig] = start.store.services[written.id]?.endpoint.ports ?? []
            var service: Service = written
            service.spec.endpointSpec?.ports = written.spec.endpointSpec?.ports?.filter { port in
                port.isDynamic
                    && !held.contains {
                        $0.targetPort == port.targetPort && $0.effectiveProtocol == port.effectiveProtocol
                    }
            }
            return firewalls.warnings(about: service).map {
                ChangeFinding(.warning, .firewall, service: written.spec.name, $0)
            }
        }
    }

    /// The swarm has business of its own, such as another update. What happens without the change is left out.
    private func ownEffects() -> [ChangeFinding] {
        let trace: RehearsalTrace = swarm.trace
        func isIndirect(_ finding: ChangeFinding) -> Bool { trace.written.isDisjoint(with: finding.services) }
        func isUnreached(_ finding: ChangeFinding) -> Bool {
            isIndirect(finding) && !finding.services.isEmpty
                && finding.services.compactMap(store.services.named).allSatisfy { !trace.reached.contains($0.id) }
        }
        func isUpdating(_ name: String) -> Bool { start.store.services.named(name)?.updateStatus?.isInProgress == true }
        let found: [ChangeFinding] = effects(in: swarm, on: trace.touched).filter {
            !isUnreached($0) || !$0.services.allSatisfy(isUpdating)
        }
        guard found.contains(where: isIndirect) else { return found }
        var control: RehearsedSwarm = start
        if !swarm.isCutShort { control.settle(through: trace.rests) }
        // Without a whole control run, only what the change is known to reach counts.
        guard !swarm.isCutShort, !control.isCutShort else { return found.filter { !isUnreached($0) } }
        let anyway: Set<ChangeFinding.Identity> = Set(effects(in: control, on: trace.touched).map(\.identity))
        return found.filter { !isIndirect($0) || !anyway.contains($0.identity) }
    }

    private func effects(in swarm: RehearsedSwarm, on services: Set<String>) -> [ChangeFinding] {
        var audience: Explainer.Audience = .init()
        (audience.seesOutput, audience.isLimited) = (false, principal.stacks != nil)
        audience.seesStack = principal.covers(stack:)
        audience.seesService = { [principal] in principal.covers(stack: $0.spec.labels?[StackLabel.namespace]) }
        audience.seesTask = { [principal] in principal.covers(stack: $0.serviceLabels?[StackLabel.namespace]) }
        let clients = ClientEvidence(start.store, for: principal)
        var found: [ChangeFinding] = services.sorted().filter(isVisible).flatMap {
            TaskEffects(name: $0, swarm: swarm, audience: audience, clients: clients)
                .findings(isFinal: !swarm.isCutShort)
        }
        let takers: [Service] = swarm.trace.preempted.filter { !isVisible($0.key) }.flatMap(\.value.values)
            .filter(swarm.trace.reached.contains).compactMap { swarm.store.services[$0] }
        if takers.contains(where: audience.seesService) {
            found.append(ChangeFinding(.harm, .preemption, about: .swarm, "tasks of a lower priority are preempted"))
        }
        return found + DataEffects(swarm: swarm, principal: principal).findings
            + swarm.trace.addresses.findings(in: swarm.store)
    }

    private func isVisible(_ name: String) -> Bool {
        let service: Service? = store.services.named(name) ?? start.store.services.named(name)
        return principal.covers(stack: service?.spec.labels?[StackLabel.namespace])
    }

    private func report(_ found: [ChangeFinding]) -> RehearsalReport {
        var report: RehearsalReport = .init()
        let all: [ChangeFinding] = found + warnings.sorted { $0.key.description < $1.key.description }.flatMap(\.value)
        let ordered: [ChangeFinding] = ChangeFinding.Severity.allCases.flatMap { severity in
            all.filter { $0.severity == severity }
        }
        report.findings = ordered.prefix(Self.maximumFindings).map { RehearsalReport.Finding($0) }
        if ordered.count > Self.maximumFindings {
            let text: String = "\(ordered.count - Self.maximumFindings) more findings are left out"
            report.findings.append(
                RehearsalReport.Finding(
                    ChangeFinding(ordered[Self.maximumFindings].severity, .write, about: .swarm, text)))
        }
        if swarm.isCutShort || hasSkippedChecks {
            report.incomplete = "it reached its limit of time or steps before the change was complete"
        }
        if report.findings.contains(where: { $0.kind == .dataMove }) || !swarm.trace.restoredVolumes.isEmpty {
            report.assumptions.append("copies of data succeed, however long they take")
        }
        if swarm.trace.stopped.keys.contains(where: { isVisible($0) && hasPrimary($0) }) {
            report.assumptions.append("a database elects a new primary")
        }
        return report
    }

    private func hasPrimary(_ name: String) -> Bool { store.services.named(name)?.spec.options.hasPrimaryProbe == true }

    private mutating func noteData(on node: Node, isRemoval: Bool) {
        findings += DataRisks(in: start.store, for: principal).warnings(about: node, isRemoval: isRemoval).map {
            ChangeFinding(.harm, .dataLoss, about: ChangeFinding.Subject("node", node.displayName), $0)
        }
    }

    /// Signatures and scanners need the network and the caller's login, so the daemon asks them afterwards.
    private func approvingImage(of request: ControlRequest, as caller: Principal) throws(SwarmError)
        -> (ControlRequest, Principal)
    {
        var (spec, old): (ServiceSpec, Service?)
        switch request {
        case .createService(let asked, _): (spec, old) = (asked, nil)
        case .updateService(let id, _, let asked, let options):
            old = store.services[id]
            spec = options.rollback ? old?.previousSpec ?? asked : asked
        default: return (request, caller)
        }
        let requirements: ImageRequirements = try store.imageRequirements(
            stack: spec.labels?[StackLabel.namespace], for: caller)
        guard var image = spec.taskTemplate.containerSpec?.image, !requirements.isApproved(image, by: nil),
            ImageRequirements.Extent(from: old?.spec, to: spec) == .everything,
            (try? requirements.checkReference(image)) != nil
        else { return (request, caller) }
        if ImageReference(image)?.digest == nil { image += "@sha256:" + String(repeating: "0", count: 64) }
        spec.taskTemplate.containerSpec?.image = image
        var approved: Principal = caller
        approved.imageApproval = requirements.approval(of: image)
        guard case .updateService(let id, let version, _, let options) = request else {
            return (.createService(spec, registryAuth: nil), approved)
        }
        return (.updateService(id: id, version: version, spec, options), approved)
    }
}
