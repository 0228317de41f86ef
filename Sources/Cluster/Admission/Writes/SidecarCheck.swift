package import Store
package import SwarmCore
package import SwarmModel

/// Checks a service against its partner or its sidecars. Either may be created first, so both get the same rules.
package struct SidecarCheck {
    let store: ObjectStore
    let principal: Principal

    package init(store: ObjectStore, principal: Principal) {
        self.store = store
        self.principal = principal
    }

    /// Returns warnings.
    package func check(_ service: Service) throws(SwarmError) -> [String] {
        let (spec, old): (ServiceSpec, Service?) = (service.spec, store.services[service.id])
        guard spec != old?.spec else { return [] }
        if let old { try checkUnchangedPartners(from: old, to: spec) }
        let sidecars: [Service] = store.sidecars(of: service)
        var warnings: [String] = []
        for sidecar in sidecars {
            warnings += try check(sidecar.spec, of: spec, count: sidecars.count)
            if old == nil, sidecar.imageRule != nil, principal.stacks == nil {
                warnings.append(
                    "\(sidecar.spec.name), which a user of the stack has created, joins the network of \(spec.name)")
            }
        }
        if old == nil, !sidecars.isEmpty {
            var draft: StoreDraft = StoreDraft(store, maximumActions: 1)
            draft.put(.service(service))
            warnings += sidecars.flatMap { MountJudge($0, in: draft.store).verdicts().flatMap(\.warnings) }
        }
        guard spec.isSidecar else { return warnings }
        if spec.update.isStartFirst || spec.rollback.isStartFirst {
            warnings.append("sidecar \(spec.name) is always replaced stop-first: two versions cannot share its ports")
        }
        let isIndependent: Bool = spec.options.sidecarIndependent
        if isIndependent { warnings += Self.unusedSettings(ofIndependent: spec) }
        guard let partner = store.partner(of: spec) else { return warnings + (try checkAbsentPartner(of: spec, old)) }
        if let old, !isIndependent, !old.spec.hasSameTasks(as: spec), partner.spec.replicas == 1 {
            warnings.append("\(partner.spec.name) has one task, which takes no traffic while its sidecar is replaced")
        }
        let count: Int = store.sidecars(of: partner).count + (old == nil ? 1 : 0)
        return warnings + (try check(spec, of: partner.spec, count: count))
    }

    private static func unusedSettings(ofIndependent spec: ServiceSpec) -> [String] {
        let dns: DNSConfig = spec.taskTemplate.containerSpec?.dnsConfig ?? DNSConfig()
        var found: [String] = []
        if dns.nameservers?.isEmpty != false, dns.search?.isEmpty == false || dns.options?.isEmpty == false {
            found.append(
                "the DNS search domains and options of \(spec.name) have no effect: it shares its partner's "
                    + "/etc/resolv.conf. Set them on the partner")
        }
        if spec.options.drainMin != nil || spec.options.drainTimeout != nil {
            found.append(
                "drain.min and drain.timeout of \(spec.name) have no effect: its partner stays in traffic while it "
                    + "stops. Use drain.pre-stop")
        }
        return found
    }

    private func checkUnchangedPartners(from old: Service, to spec: ServiceSpec) throws(SwarmError) {
        let isSame: Bool =
            spec.partnerNames == old.spec.partnerNames
            || store.partner(of: spec).map { $0.id == store.partner(of: old.spec)?.id } == true
        guard isSame else {
            throw SwarmError(
                .invalidArgument,
                "cannot change sidecar.of or the stack of service \(spec.name): they are fixed at its creation. Remove "
                    + "the service and create it again, or deploy its stack with swarmctl: Docker's client drops "
                    + "x-swarmd and network_mode"
            )
        }
        if let lost = store.sidecars(of: old).first(where: { !$0.spec.isSidecar(of: spec) }) {
            throw SwarmError(
                .invalidArgument,
                "service \(spec.name) cannot leave the stack of its sidecar: remove \(lost.spec.name) first")
        }
    }

    private func checkAbsentPartner(of spec: ServiceSpec, _ old: Service?) throws(SwarmError) -> [String] {
        // A stack file creates its sidecars first, and has checked their partners.
        guard old != nil || spec.labels?[StackLabel.image] == nil else { return [] }
        let name: String = spec.options.sidecarOf ?? ""
        if old == nil, let other = store.services.named(name),
            principal.covers(stack: other.spec.labels?[StackLabel.namespace])
        {
            throw SwarmError(
                .invalidArgument,
                "\(spec.name) cannot be a sidecar of \(name): they are not in the same stack. Give both the same "
                    + "label \(StackLabel.namespace)")
        }
        return ["sidecar \(spec.name) has no tasks until its stack has the service \(name)"]
    }

    private func check(_ sidecar: ServiceSpec, of partner: ServiceSpec, count: Int) throws(SwarmError) -> [String] {
        let excess: String? =
            count > SidecarRules.maximumCount ? "it would have more than \(SidecarRules.maximumCount)" : nil
        if let obstacle = SidecarRules.obstacle(ofPartner: partner) ?? excess {
            throw SwarmError(
                .invalidArgument,
                "service \(partner.name) cannot have the sidecar \(sidecar.name): \(obstacle). Give the sidecar "
                    + "another partner, or remove it")
        }
        let options: ServiceOptions = partner.options
        var warnings: [String] = []
        if options.hasPrimaryProbe, options.primaryHandOver == nil, !sidecar.options.sidecarIndependent {
            warnings.append(
                "the primary of \(partner.name) gets no traffic while its sidecar \(sidecar.name) fails or is "
                    + "replaced. Set primary.hand-over, so that the role can move")
        }
        guard let storage = sidecar.writableStorage.first else { return warnings }
        let risks: [(Bool, String)] = [
            (partner.startsFirst, "start-first runs two of its tasks in a slot"),
            (!options.canarySteps.isEmpty, "a canary runs two of its tasks in a slot"),
            (options.rebalance, "rebalancing runs two of its tasks in a slot"),
        ]
        return warnings
            + risks.filter(\.0).map { "sidecar \(sidecar.name) of \(partner.name) writes to \(storage), and \($0.1)" }
    }
}
