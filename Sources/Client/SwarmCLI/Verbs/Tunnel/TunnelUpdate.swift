import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl tunnel update`. The machines keep their files.
enum TunnelUpdate {
    static let command = Command(
        "update", "Update tunnels to a newer image (default: all)", usage: "[OPTIONS] [NAME...]", arguments: .any,
        flags: ImageUpdate.flags
    ) { invocation in
        try await TunnelVerbs.requireAdmin(invocation.client)
        var built: ImageUpdate.Target?
        for service in try await chosen(invocation) {
            let update: ImageUpdate = try ImageUpdate(of: service, invocation)
            let target: ImageUpdate.Target
            if invocation.flags.isSet("image") || !TunnelImage.isBuilt(update.present) {
                target = try await update.lookUp()
            } else if let built {
                target = built
            } else {
                target = try await TunnelImage.build(invocation, pullsBase: true)
                built = target
            }
            // A tunnel without these settings would stop its task before the new one is known to work.
            var spec: ServiceSpec = service.spec
            var config: UpdateConfig = spec.updateConfig ?? UpdateConfig()
            (config.order, config.failureAction) = ("start-first", "rollback")
            spec.updateConfig = config
            try await update.apply(target, to: spec)
        }
    }

    private static func chosen(_ invocation: Invocation) async throws -> [Service] {
        let all: [Service] = try await TunnelVerbs.tunnels(invocation.client)
        for name in invocation.arguments where !all.contains(where: { $0.spec.name == name }) {
            throw CommandFailure("no such tunnel: \(name)")
        }
        if all.isEmpty { invocation.console.complain("There is no tunnel.") }
        return all.filter { invocation.arguments.isEmpty || invocation.arguments.contains($0.spec.name) }
    }
}
