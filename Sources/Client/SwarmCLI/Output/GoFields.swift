import GoTemplate
import SwarmClient
import SwarmCore

/// Docker's client runs `--format` templates on Go structs, and ours run on JSON. These methods supply the struct
/// fields that the JSON lacks. A template calls one only when the object has no member of that name.
enum GoFields {
    /// Go field names, with their JSON keys.
    private static let jsonKeys = [
        "ID": "Id", "HostIP": "HostIp", "AuxAddress": "AuxiliaryAddresses",
        // A container's HostConfig
        "DNS": "Dns", "DNSOptions": "DnsOptions", "DNSSearch": "DnsSearch", "NanoCPUs": "NanoCpus",
        "CPUShares": "CpuShares", "CPUPeriod": "CpuPeriod", "CPUQuota": "CpuQuota", "CPUCount": "CpuCount",
        "CPUPercent": "CpuPercent", "CPURealtimePeriod": "CpuRealtimePeriod",
        "CPURealtimeRuntime": "CpuRealtimeRuntime",
        // An image's descriptor
        "MediaType": "mediaType", "Digest": "digest", "Size": "size", "Architecture": "architecture", "OS": "os",
        // info and version
        "CPUCfsPeriod": "CpuCfsPeriod", "CPUCfsQuota": "CpuCfsQuota", "HTTPProxy": "HttpProxy",
        "HTTPSProxy": "HttpsProxy", "Path": "path", "APIVersion": "ApiVersion",
    ]

    /// Fields that are absent or null in JSON when they are empty, with Go's zero values.
    private static let zeroValues: [(value: TemplateValue, fields: [String])] = [
        (.list([]), ["DNS", "DNSOptions", "DNSSearch"]),
        (.bool(false), ["Leader", "ReadOnly", "TTY", "OpenStdin", "NoCopy", "NonRecursive"]),
        (
            .string(""),
            [
                "HTTPProxy", "HTTPSProxy", "NoProxy", "Err", "Message", "Hostname", "Dir", "User", "StopSignal",
                "NodeID", "IPRange", "Gateway", "Variant",
            ]
        ),
        (
            .int(0),
            ["NanoCPUs", "MemoryBytes", "Pids", "MaxReplicas", "PublishedPort", "Slot", "Retries", "OomScoreAdj"]
        ),
    ]

    /// The methods for a template that is run on this document.
    static func methods(for document: JSONValue) -> [String: Template.Function] {
        var zeros: [String: TemplateValue] = [:]
        for (value, fields) in zeroValues { for field in fields { zeros[field] = value } }
        var methods: [String: Template.Function] = [:]
        for field in Set(jsonKeys.keys).union(zeros.keys) {
            let (key, zero) = (jsonKeys[field], zeros[field])
            methods["." + field] = method { members in
                let value = key.flatMap { members[$0] } ?? .null
                return value == .null ? zero ?? .null : value
            }
        }
        // JSON flattens embedded structs into their parent. One member identifies that parent.
        let embedded =
            document["HostConfig"] == nil
            ? ["Meta": "Version", "Annotations": "Labels"]
            : ["ContainerJSONBase": "HostConfig", "Resources": "CpuShares", "NetworkSettingsBase": "Ports"]
        for (field, marker) in embedded {
            methods["." + field] = method { members in members[marker] == nil ? .null : .map(members) }
        }
        return methods
    }

    private static func method(
        _ value: @escaping @Sendable ([String: TemplateValue]) -> TemplateValue
    ) -> Template.Function {
        Template.Function { arguments throws(TemplateError) in
            guard arguments.count == 1, case .map(let members) = arguments[0] else {
                throw TemplateError("a field takes no arguments")
            }
            return value(members)
        }
    }
}
