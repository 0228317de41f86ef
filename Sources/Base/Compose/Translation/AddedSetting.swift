import SwarmCore
package import SwarmModel

/// What a key of a stack file sets that Docker ignores.
///
/// A deployed service may depend on the key being ignored, so below feature level 18 it gets one only on request.
struct AddedSetting: Sendable, Equatable {
    enum Change: Sendable, Equatable {
        case option(String, value: String)
        case address(PortAddress)
        case noNewPrivileges
        case cpuLimit(Int64)
        case noNetwork
        case sidecar(of: String)
        case independence(of: String)
        case recursion(target: String?, mode: String)
        case volumeLabels(target: String?, [String: String])
    }

    let change: Change
    let path: String
    let position: Position

    /// Whether a deployed service has the setting, with any value, or lacks the port or mount that it is for.
    func isAdopted(by old: ServiceSpec) -> Bool {
        let container: ContainerSpec? = old.taskTemplate.containerSpec
        switch change {
        case .option(let key, _): return old.labels?[ServiceOptionTable.prefix + key] != nil
        case .address(let item):
            let present: [PortAddress] = old.options.portAddresses
            return (old.endpointSpec?.ports ?? []).filter(item.applies).allSatisfy { port in
                present.contains { $0.applies(to: port) }
            }
        case .noNewPrivileges: return container?.privileges?.noNewPrivileges == true
        case .cpuLimit: return old.taskTemplate.resources?.limits?.nanoCPUs ?? 0 != 0
        case .sidecar: return old.isSidecar
        case .independence(let partner):
            // With another partner, it is recreated.
            return old.labels?[SidecarRules.independentLabel] != nil || old.labels?[SidecarRules.label] != partner
        case .noNetwork: return old.attachments.contains { $0.target == "none" }
        case .recursion(let target, _):
            guard let mount = container?.mounts?.first(where: { $0.target == target }) else { return true }
            let bind: BindOptions? = mount.bindOptions
            return [bind?.nonRecursive, bind?.readOnlyNonRecursive, bind?.readOnlyForceRecursive].contains(true)
        case .volumeLabels(let target, let labels):
            guard let mount = container?.mounts?.first(where: { $0.target == target }) else { return true }
            return labels.keys.contains { mount.volumeOptions?.labels?[$0] != nil }
        }
    }

    func apply(to spec: inout ServiceSpec) {
        func editMount(_ target: String?, _ edit: (inout Mount) -> Void) {
            var mounts: [Mount] = spec.taskTemplate.containerSpec?.mounts ?? []
            for index in mounts.indices where mounts[index].target == target { edit(&mounts[index]) }
            spec.taskTemplate.containerSpec?.mounts = mounts
        }
        switch change {
        case .option(let key, let value): spec.labels?[ServiceOptionTable.prefix + key] = value
        case .address(let item):
            let present: String = spec.labels?[PortAddress.label].map { $0 + "," } ?? ""
            spec.labels?[PortAddress.label] = present + item.description
        case .noNewPrivileges: spec.taskTemplate.containerSpec?.privileges?.noNewPrivileges = true
        case .cpuLimit(let nanoCPUs):
            var limits: ResourceLimit = spec.taskTemplate.resources?.limits ?? ResourceLimit()
            limits.nanoCPUs = nanoCPUs
            spec.taskTemplate.resources?.limits = limits
        case .sidecar(let partner):
            // Beside `sidecar.of`, these are refused.
            if !spec.isSidecar {
                if !spec.isVirtualIP { spec.endpointSpec?.mode = nil }
                if spec.taskTemplate.maxReplicasPerNode > 0 { spec.taskTemplate.placement?.maxReplicas = nil }
                if spec.taskTemplate.placement?.preferences?.isEmpty == false {
                    spec.taskTemplate.placement?.preferences = nil
                }
            }
            if !spec.isJob, spec.mode.replicated?.replicas != 0 { spec.mode = ServiceMode(replicated: .init()) }
            spec.labels?[SidecarRules.label] = partner
            spec.taskTemplate.networks = nil
        case .independence: if spec.isSidecar { spec.labels?[SidecarRules.independentLabel] = "true" }
        case .noNetwork: spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "none")]
        case .recursion(let target, let mode):
            editMount(target) {
                $0.bindOptions?.nonRecursive = mode == "disabled" ? true : nil
                $0.bindOptions?.readOnlyNonRecursive = mode == "writable" ? true : nil
                $0.bindOptions?.readOnlyForceRecursive = mode == "readonly" ? true : nil
            }
        case .volumeLabels(let target, let labels):
            editMount(target) {
                var options: VolumeOptions = $0.volumeOptions ?? VolumeOptions()
                options.labels = labels.merging(options.labels ?? [:]) { $1 }
                $0.volumeOptions = options
            }
        }
    }

    private var kind: WarningKind {
        switch change {
        case .option(let key, _): .notApplied(key, .malfunction)
        case .address: .notApplied("ports", .unprotected)
        case .noNewPrivileges: .notApplied("security_opt", .unprotected)
        case .cpuLimit: .notApplied("cpu_quota", .minor)
        case .noNetwork, .sidecar: .notApplied("network_mode", .unprotected)
        case .independence: .notApplied("sidecar.independent", .unprotected)
        case .recursion: .notApplied("recursive", .unprotected)
        case .volumeLabels: .notApplied("labels", .minor)
        }
    }

    fileprivate func announcement(for service: String) -> Diagnostic? {
        let effect: String
        switch change {
        case .address(let item): effect = "the port of \(service) is open only as \(item)"
        case .noNetwork: effect = "\(service) has no network"
        case .sidecar(let partner): effect = "the traffic of \(service) passes through \(partner)"
        case .independence(let partner): effect = "\(service) uses the DNS resolver of \(partner)"
        case .noNewPrivileges: effect = "the programs of \(service) cannot gain privileges"
        case .cpuLimit: effect = "\(service) has a CPU limit"
        case .recursion(_, let mode): effect = "the mounts below a bind mount of \(service) are \(mode)"
        case .option, .volumeLabels: return nil
        }
        return Diagnostic(.newRestriction, at: position, path: path, subject: effect, "from now on, " + effect)
    }

    fileprivate func warning(for service: String) -> Diagnostic {
        var (effect, other): (String, String) = ("is not applied", "")
        if case .option(let key, _) = change { other = ", or set \(key) in x-swarmd" }
        if case .sidecar(let partner) = change {
            effect = "has no effect, so the traffic does not pass through \(partner)"
            other = ", or set sidecar.of in x-swarmd. Either removes it and creates a sidecar"
        }
        if case .independence(let partner) = change {
            effect = "does not share the DNS resolver of \(partner), and a failure takes \(partner) out of traffic"
            other = ", or set sidecar.independent in x-swarmd. The value false keeps it as it is"
        }
        if case .address(let item) = change {
            effect = "the port stays open beyond \(item.host)"
            other = ", or add x-swarmd: {publish: {address-by-port: \"\(item)\"}}"
        }
        var subject: String?
        if case .address(let item) = change { subject = "\(item) of \(service)" }
        return Diagnostic(
            kind, at: position, path: path, subject: subject,
            "\(effect), because \(service) is deployed without this setting and may depend on that. To switch, deploy "
                + "once with --apply-all-keys\(other)")
    }
}

extension StackSpecs {
    package var hasAddedSettings: Bool { services.contains { !$0.added.isEmpty || $0.mustJoinNetwork } }

    /// Names the settings that begin to restrict a deployed service, because its file may be unchanged.
    package func newRestrictions(of deployed: [ServiceSpec]) -> [(service: String, warning: Diagnostic)] {
        var found: [(service: String, warning: Diagnostic)] = []
        for service in services {
            guard let old = deployed.first(where: { $0.name == service.spec.name }) else { continue }
            for setting in service.added where !setting.isAdopted(by: old) {
                if let warning = setting.announcement(for: old.name) { found.append((old.name, warning)) }
            }
        }
        return found
    }

    /// Takes back the settings that would change how a deployed service behaves, and returns a warning for each.
    package mutating func keepBehavior(of deployed: [ServiceSpec]) -> [Diagnostic] {
        var warnings: [Diagnostic] = []
        for (index, service) in services.enumerated() {
            guard let old = deployed.first(where: { $0.name == service.spec.name }) else { continue }
            services[index].mustJoinNetwork = false
            guard var spec = service.specWithoutAdded else { continue }
            for setting in service.added {
                if setting.isAdopted(by: old) {
                    setting.apply(to: &spec)
                } else {
                    warnings.append(setting.warning(for: spec.name))
                }
            }
            services[index].spec = spec
        }
        settleNetworks()
        return warnings
    }
}
