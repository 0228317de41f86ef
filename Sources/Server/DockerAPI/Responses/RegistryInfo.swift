import SwarmCore
import SwarmNode

/// `RegistryConfig` in the response of `GET /info`.
enum RegistryInfo {
    static func document(_ facts: NodeFacts) -> JSONValue {
        let networks = facts.insecureRegistries.filter { IPv4Subnet($0) != nil }
        let insecure = facts.insecureRegistries.filter { IPv4Subnet($0) == nil }
        var indexes: [String: JSONValue] = [:]
        for name in ["docker.io"] + insecure + facts.registryMirrors.keys {
            indexes[name] = [
                "Name": .string(name), "Mirrors": .strings(facts.registryMirrors[name] ?? []),
                "Secure": .bool(!insecure.contains(name)), "Official": .bool(name == "docker.io"),
            ]
        }
        return [
            "InsecureRegistryCIDRs": .strings(networks + ["127.0.0.0/8"]),
            "Mirrors": .strings(facts.registryMirrors["docker.io"] ?? []),
            "IndexConfigs": JSONValue(sorted: indexes),
        ]
    }
}
