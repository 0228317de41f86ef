import SwarmCore
import SwarmModel

/// Keeps an unchanged stack file from restarting the proxies that an earlier release has deployed.
package enum ProxyRetention {
    /// Gives each proxy that lacks only ``EnvoyAdditions`` its deployed configuration and arguments.
    /// `specs` has the names that the file gives. Returns a warning if there is such a proxy.
    package static func apply(to specs: inout StackSpecs, over state: StackState) -> String? {
        var kept: [String] = []
        for (index, service) in specs.services.enumerated() where service.spec.isMeshProxy {
            let name: String = service.spec.name
            guard let old = state.services.first(where: { $0.spec.name == name })?.spec,
                let deployed = state.configs.first(where: { $0.spec.name == generatedConfig(of: old) })?.spec.data,
                let wanted = specs.configs.firstIndex(where: { $0.name == generatedConfig(of: service.spec) }),
                specs.configs[wanted].data != deployed, let former = json(deployed),
                EnvoyAdditions(proxy: name).apply(to: former) == json(specs.configs[wanted].data ?? "")
            else { continue }
            specs.configs[wanted].data = deployed
            specs.services[index].spec.taskTemplate.containerSpec?.args?.removeLast(EnvoyAdditions.arguments.count)
            kept.append(name)
        }
        guard !kept.isEmpty else { return nil }
        return "these proxies keep the configuration of an earlier release, which refuses unusual methods and "
            + "Upgrade offers without logging it: \(WarningSummary.list(kept)). To switch, deploy once with "
            + "--apply-all-keys, which restarts them"
    }

    private static func generatedConfig(of proxy: ServiceSpec) -> String? {
        proxy.taskTemplate.containerSpec?.configs?.first { $0.file?.name == MeshSettings.generatedPath }?.configName
    }

    private static func json(_ base64: String) -> JSONValue? {
        Base64.decode(base64, allowing: .whitespace).flatMap { try? JSONValue(parsing: $0) }
    }
}
