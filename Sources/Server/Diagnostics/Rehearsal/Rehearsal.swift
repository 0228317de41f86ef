package import APITypes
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

        package init() {}
    }

    package static let maximumSteps: Int = 5000
    private static let maximumFindings: Int = 500

    private let start: RehearsedSwarm
    private let principal: Principal
    private var swarm: RehearsedSwarm
    private var findings: [RehearsalReport.Finding] = []
    private var refused: Set<String> = []

    /// The state after the steps so far.
    package var store: ObjectStore { swarm.store }

    package init(
        _ store: ObjectStore, at now: Timestamp, for principal: Principal, loads: [ObjectID: NodeLoad] = [:],
        limits: Limits = Limits()
    ) {
        start = RehearsedSwarm(store, at: now, loads: loads, limits: limits)
        (self.principal, swarm) = (principal, start)
    }

    package func play(_ request: RehearsalRequest) -> RehearsalReport {
        var rehearsal: Rehearsal = self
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
            + "nothing can be changed. Running tasks go on. Keep three managers or more"
        let outages: [RehearsalReport.Finding] = rehearsal.swarm.trace.interrupted.sorted().filter(isVisible).map {
            RehearsalReport.Finding(.harm, .outage, services: [$0], "service \($0) is left with no serving task")
        }
        return rehearsal.report([RehearsalReport.Finding(.harm, .quorum, text)] + outages + rehearsal.findings)
    }

    // MARK: Step by step, for a caller with checks of its own

    /// Nil if the step writes nothing.
    package mutating func request(for step: RehearsalRequest.Step) -> ControlRequest? {
        guard !swarm.isCutShort, !step.prerequisites.contains(where: refused.contains) else { return nil }
        switch step {
        case .wait, .remove(.network, _), .remove(.secret, _), .remove(.config, _):
            // What a refused write still uses is no further reason.
            guard refused.isEmpty else { return nil }
            swarm.settle()
        default: break
        }
        guard !swarm.isCutShort else { return nil }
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
        do {
            let (approved, caller): (ControlRequest, Principal) = try approvingImage(of: request, as: caller)
            warn(try swarm.submit(approved, as: caller), about: step)
        } catch {
            refuse(step, error)
            return false
        }
        switch step {
        case .updateNode(let id, let spec) where spec.availability == "drain":
            if let node = earlier.nodes[id] { noteData(on: node, isRemoval: false) }
        case .removeNode(let id, _): if let node = earlier.nodes[id] { noteData(on: node, isRemoval: true) }
        default: break
        }
        return true
    }

    package mutating func refuse(_ step: RehearsalRequest.Step, _ error: SwarmError) {
        let subject: String = step.subject(in: store)
        if case .remove(let kind, _) = step, kind != .service {
            let text: String = "\(subject) cannot be pruned, so the deployment ends with an error: \(error.message)"
            return findings.append(RehearsalReport.Finding(.refusal, .prune, text))
        }
        refused.insert(subject)
        findings.append(
            RehearsalReport.Finding(
                .refusal, .write, services: step.serviceName.map { [$0] } ?? [], "\(subject): \(error.message)"))
    }

    package mutating func warn(_ texts: [String], about step: RehearsalRequest.Step) {
        let services: [String] = step.serviceName.map { [$0] } ?? []
        findings += texts.map { RehearsalReport.Finding(.warning, .write, services: services, $0) }
    }

    /// The harm to data of the steps so far, as far as the store shows.
    package var dataHarms: [DataHarm] { refused.isEmpty ? swarm.dataHarms(for: principal) : [] }

    /// A change that is refused has no effects.
    ///
    /// `harms` are the ``dataHarms``, if the caller has them, and `contents` what the nodes have in their volumes.
    package mutating func finish(_ harms: [DataHarm]? = nil, given contents: VolumeContents = VolumeContents())
        -> RehearsalReport
    {
        guard refused.isEmpty else { return report(findings.filter { $0.kind == .write }) }
        for harm in harms ?? dataHarms {
            guard !contents.disproves(harm) else {
                findings.removeAll { $0.text == harm.text }
                continue
            }
            var finding = RehearsalReport.Finding(.harm, .dataLoss, services: [harm.service], harm.text)
            finding.needsConsent = true
            findings.append(finding)
        }
        swarm.settle()
        var found: [RehearsalReport.Finding] = effects(in: swarm, on: swarm.trace.touched)
        let written: Set<String> = swarm.trace.written
        func isIndirect(_ finding: RehearsalReport.Finding) -> Bool { written.isDisjoint(with: finding.services) }
        if found.contains(where: isIndirect), !swarm.isCutShort {
            // The swarm has business of its own, such as another update. What happens without the change is left out.
            var control: RehearsedSwarm = start
            control.settle(through: swarm.trace.rests)
            let anyway: Set<String> = Set(effects(in: control, on: swarm.trace.touched).map(\.text))
            found.removeAll { isIndirect($0) && anyway.contains($0.text) }
        }
        return report(found + findings)
    }

    // MARK: The report

    private func effects(in swarm: RehearsedSwarm, on services: Set<String>) -> [RehearsalReport.Finding] {
        var audience: Explainer.Audience = .init()
        (audience.seesOutput, audience.isLimited) = (false, principal.stacks != nil)
        audience.seesStack = principal.covers(stack:)
        audience.seesService = { [principal] in principal.covers(stack: $0.spec.labels?[StackLabel.namespace]) }
        audience.seesTask = { [principal] in principal.covers(stack: $0.serviceLabels?[StackLabel.namespace]) }
        var found: [RehearsalReport.Finding] = services.sorted().filter(isVisible).flatMap {
            TaskEffects(name: $0, swarm: swarm, audience: audience).findings(isFinal: !swarm.isCutShort)
        }
        let takers: [Service] = swarm.trace.preempted.filter { !isVisible($0.key) }.flatMap(\.value.values)
            .compactMap { swarm.store.services[$0] }
        if takers.contains(where: audience.seesService) {
            found.append(RehearsalReport.Finding(.harm, .preemption, "tasks of a lower priority are preempted"))
        }
        return found + DataEffects(swarm: swarm, principal: principal).findings
            + swarm.trace.addresses.findings(in: swarm.store)
    }

    private func isVisible(_ name: String) -> Bool {
        let service: Service? = store.services.named(name) ?? start.store.services.named(name)
        return principal.covers(stack: service?.spec.labels?[StackLabel.namespace])
    }

    private func report(_ all: [RehearsalReport.Finding]) -> RehearsalReport {
        var report: RehearsalReport = .init()
        var seen: Set<String> = []
        let ordered: [RehearsalReport.Finding] = RehearsalReport.Severity.allCases.flatMap { severity in
            all.filter { $0.severity == severity && seen.insert($0.text).inserted }
        }
        report.findings = Array(ordered.prefix(Self.maximumFindings))
        if ordered.count > Self.maximumFindings {
            let text: String = "\(ordered.count - Self.maximumFindings) more findings are left out"
            report.findings.append(RehearsalReport.Finding(ordered[Self.maximumFindings].severity, .write, text))
        }
        if swarm.isCutShort {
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
            RehearsalReport.Finding(.harm, .dataLoss, $0)
        }
    }

    /// Signatures and scanners need the network and the caller's login, so `/swarmd/image-review` answers for them.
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
