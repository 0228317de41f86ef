/// One thing that admission checks. Messages and policies name a rule by its raw value.
package enum AdmissionRule: String, Sendable, Codable, CaseIterable {
    case privileged, devices, capabilities, sysctls, ulimits, runtime, subnet, alias
    case cdiDevices = "cdi-devices"
    case hostPath = "host-path"
    case volumeOptions = "volume-options"
    case networkVolume = "network-volume"
    case volumeDriver = "volume-driver"
    case mountType = "mount-type"
    case hostNetwork = "host-network"
    case hostPort = "host-port"
    case nodePort = "node-port"
    case securityProfile = "security-profile"
    case oomScore = "oom-score"
    case logDriver = "log-driver"
    case logSize = "log-size"
    case poolShare = "pool-share"
    case externalAddresses = "external-addresses"
    case metricsQuery = "metrics-query"
    case edgeRoute = "edge-route"
    case apiRole = "api-role"
    case networkDriver = "network-driver"
    case networkOptions = "network-options"
    case rootUser = "root-user"
    case dropCapabilities = "drop-capabilities"
    case label, name, ownership, quota, egress, priority
    case allowFrom = "allow-from"
    case apiGrant = "api-grant"

    /// Decides when a rule applies.
    package enum Group: Sendable, Equatable {
        /// From this level on, unless the policy exempts the stack.
        case level(AdmissionLevel)
        /// From `baseline` on, and to every caller that is limited to stacks. There are no exemptions.
        case isolation
        /// At every level and in every mode.
        case always
    }

    package var group: Group {
        switch self {
        case .rootUser, .dropCapabilities: .level(.restricted)
        case .label, .name, .ownership: .isolation
        case .quota, .apiGrant, .egress, .priority, .allowFrom: .always
        default: .level(.baseline)
        }
    }

    package init(from decoder: any Decoder) throws { self = try Self.decode(from: decoder, as: "rule") }
}

/// A setting that breaks a rule. The texts hold no option values, because the audit log stores them.
package struct Violation: Sendable, Hashable, CustomStringConvertible {
    package var rule: AdmissionRule
    /// What the object does, without a subject: `mounts the host path "/etc"`.
    package var problem: String
    package var remedy: String

    init(_ rule: AdmissionRule, _ problem: String, _ remedy: String) {
        (self.rule, self.problem, self.remedy) = (rule, problem, remedy)
    }

    package var description: String { "[\(rule.rawValue)] \(problem): \(remedy)" }
}
