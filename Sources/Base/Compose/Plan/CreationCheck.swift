package import APITypes
import SwarmCore
import SwarmModel

/// Finds the networks, secrets and options that `swarmd` would reject, so that a deployment does not stop half-way.
package enum CreationCheck {
    /// One line for each reason.
    package static func errors(_ specs: StackSpecs, _ plan: StackPlan, over state: StackState) -> [String] {
        let created = plan.changes.filter { $0.action == .create || $0.action == .replace }
        let networks = Set(created.filter { $0.kind == .network }.map(\.name))
        let secrets = Set(created.filter { $0.kind == .secret }.map { $0.object ?? $0.name })
        var others = state.networks.map(\.spec)
        var result: [String] = []
        for spec in specs.networks where networks.contains(spec.name) {
            result += problems(of: spec, beside: others).map { "network \(spec.name): \($0)" }
            others.append(spec)
        }
        for spec in specs.secrets where secrets.contains(spec.name) {
            guard let driver = spec.driver?.name else { continue }
            result.append("secret \(spec.name): no node has the secret driver \(driver); use file or environment")
        }
        let replaced = Set(created.filter { $0.kind == .service }.map(\.name))
        for spec in specs.services.map(\.spec) {
            let old = replaced.contains(spec.name) ? nil : state.services.first { $0.spec.name == spec.name }
            do throws(SwarmError) {
                try OptionValidation.check(spec, stored: [old?.spec, old?.previousSpec].compactMap(\.self))
            } catch {
                result.append("service \(spec.name): \(error.message)")
            }
        }
        result += SidecarTransition.errors(specs, over: state)
        result += PortHandover.errors(plan, over: state)
        return result + PlacementValidation.errors(of: specs.services.map(\.spec), over: state.services.map(\.spec))
    }

    /// One line for each network and volume that stays other than the files say, and for each running service that
    /// enters or leaves the mesh, or leaves its partner's network.
    package static func warnings(
        _ specs: StackSpecs, over state: StackState, onNodes: VolumeComparison = VolumeComparison()
    ) -> [String] {
        UnappliedEdits.networks(specs, over: state)
            + UnappliedEdits.volumes(of: specs.services.map(\.spec), over: state.services.map(\.spec), onNodes: onNodes)
            + MeshTransition.warnings(specs, over: state) + SidecarTransition.warnings(specs, over: state)
    }

    private static func problems(of spec: NetworkSpec, beside others: [NetworkSpec]) -> [String] {
        var result: [String] = []
        if ["bridge", "macvlan"].contains(spec.driverName) {
            result.append(
                "a stack file creates a \(spec.driverName) network on one node, where services cannot use it; use the "
                    + "driver overlay, or create it with `network create --scope swarm` and declare it external")
        } else if !spec.isOverlay {
            result.append("a stack cannot create a network with the driver \(spec.driverName); use overlay")
        }
        if let driver = spec.ipamOptions?.driver?.name, !["", "default"].contains(driver) {
            result.append("no node has the IPAM driver \(driver); use default")
        }
        do throws(SwarmError) { try spec.validateOptions() } catch { result.append(error.message) }
        let own = subnets(of: spec)
        if own.count > 1 { result.append("it has \(own.count) subnets, and a network can have one; use a larger one") }
        for subnet in own {
            for other in others where subnets(of: other).contains(where: subnet.overlaps) {
                result.append("the subnet \(subnet) overlaps with that of network \(other.name); choose another")
            }
        }
        for subnet in ipv6Subnets(of: spec) {
            for other in others where ipv6Subnets(of: other).contains(where: subnet.overlaps) {
                result.append("the subnet \(subnet) overlaps with that of network \(other.name); choose another")
            }
        }
        return result
    }

    private static func ipv6Subnets(of spec: NetworkSpec) -> [IPv6Subnet] {
        (spec.ipamOptions?.configs ?? []).compactMap { IPv6Subnet($0.subnet ?? "") }
    }

    private static func subnets(of spec: NetworkSpec) -> [IPv4Subnet] {
        (spec.ipamOptions?.configs ?? []).compactMap { $0.subnet.flatMap { IPv4Subnet($0) } }
    }
}
