import Jobs
package import Store
import SwarmCore
package import SwarmModel

/// Judges the writes of a deployment together, which the leader cannot: it gets them one by one.
package struct DeploymentCheck {
    /// The admission policy's decisions.
    package let verdicts: [Verdict]

    private let writes: DeploymentReview
    private let stack: PlannedStack?
    private let store: ObjectStore
    private let principal: Principal

    /// `stack` is nil unless the writes deploy a stack's files.
    package init(_ writes: DeploymentReview, of stack: PlannedStack?, in store: ObjectStore, for principal: Principal) {
        self.writes = writes
        self.stack = stack
        self.store = store
        self.principal = principal
        verdicts = writes.verdicts(in: store, for: principal)
    }

    package var findings: [ChangeFinding] {
        let written: [ServiceSpec] = writes.services ?? []
        let found: [ChangeFinding] =
            admissionFindings(about: written) + written.compactMap(optionRefusal)
            + written.compactMap(LogDriverCheck.finding)
        guard let stack else { return found }
        // The later checks read other objects, about which a refused spec must learn nothing.
        let refused: Set<String> = Set(verdicts.filter { !$0.refusals.isEmpty }.map(\.subject))
        let admitted: [ServiceSpec] = stack.services.filter {
            !refused.contains(ChangeFinding.Subject.service($0.name).description)
        }
        return found + (writes.networks ?? []).flatMap(Self.refusals) + (writes.secrets ?? []).compactMap(Self.refusal)
            + admitted.compactMap { jobRefusal(of: $0, in: stack) } + LeftoverCheck(stack).findings(about: admitted)
            + TransitionCheck(stack).findings + KeptServices(stack, in: store).findings
    }

    private func admissionFindings(about written: [ServiceSpec]) -> [ChangeFinding] {
        let names: [ChangeFinding.Subject: [String]] = Dictionary(grouping: written.map(\.name)) { .service($0) }
        return verdicts.flatMap { verdict -> [ChangeFinding] in
            let subject = ChangeFinding.Subject(verdict.subject)
            func finding(_ severity: ChangeFinding.Severity, _ text: String) -> ChangeFinding {
                ChangeFinding(severity, .admission, about: subject, services: names[subject] ?? [], text)
            }
            let warnings: [ChangeFinding] = verdict.warningLines.map { finding(.warning, $0) }
            return verdict.error.map { [finding(.refusal, $0.message)] + warnings } ?? warnings
        }
    }

    private func visibleService(_ name: String) -> Service? {
        store.services.named(name).flatMap { principal.covers(stack: stackName(in: $0.spec.labels)) ? $0 : nil }
    }

    private func optionRefusal(of spec: ServiceSpec) -> ChangeFinding? {
        let old: Service? = visibleService(spec.name)
        var asked: ServiceSpec = spec
        _ = asked.takeSwitchedOff(stored: old?.spec)
        do throws(SwarmError) {
            try OptionValidation.check(asked, stored: [old?.spec, old?.previousSpec].compactMap(\.self))
            return nil
        } catch {
            return ChangeFinding(.refusal, .option, service: spec.name, "service \(spec.name): \(error.message)")
        }
    }

    /// The leader only warns of a parent that is missing from a job's own stack, because it may still follow.
    private func jobRefusal(of spec: ServiceSpec, in stack: PlannedStack) -> ChangeFinding? {
        guard !JobSpecCheck.labels(of: spec).isEmpty else { return nil }
        do throws(SwarmError) {
            try JobSpecCheck.check(spec)
            _ = try JobSpecCheck.checkParents(of: spec, isStackComplete: true) { name in
                stack.service(named: name) ?? (stack.removes(name) ? nil : visibleService(name)?.spec)
            }
            return nil
        } catch {
            return ChangeFinding(.refusal, .job, service: spec.name, "service \(spec.name): \(error.message)")
        }
    }

    /// A node would refuse these, or create a network of its own, before the leader hears of them.
    private static func refusals(of spec: NetworkSpec) -> [ChangeFinding] {
        var problems: [(text: String, remedy: String)] = []
        if ["bridge", "macvlan"].contains(spec.driverName) {
            let remedy =
                "use the driver overlay, or create it with `network create --scope swarm` and declare it external"
            let text = "a stack file creates a \(spec.driverName) network on one node, where services cannot use it"
            problems.append((text, remedy))
        } else if !spec.isOverlay {
            problems.append(("a stack cannot create a network with the driver \(spec.driverName)", "use overlay"))
        }
        if let driver = spec.ipamOptions?.driver?.name, !["", "default"].contains(driver) {
            problems.append(("no node has the IPAM driver \(driver)", "use default"))
        }
        let subject = ChangeFinding.Subject("network", spec.name)
        return problems.map {
            ChangeFinding(.refusal, .network, about: subject, "\(subject): \($0.text)", remedy: $0.remedy)
        }
    }

    private static func refusal(of spec: SecretSpec) -> ChangeFinding? {
        guard let driver = spec.driver?.name else { return nil }
        let subject = ChangeFinding.Subject("secret", spec.name)
        return ChangeFinding(
            .refusal, .secret, about: subject, "\(subject): no node has the secret driver \(driver)",
            remedy: "use file or environment")
    }
}
