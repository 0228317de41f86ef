/// What a warning about a stack file is about. The warnings of one kind share a cause and a remedy, and so a line.
package enum WarningKind: Sendable, Hashable {
    /// The worst comes first.
    package enum Harm: Sendable, Comparable {
        /// A protection or a safeguard of data that the file asks for is not in effect.
        case unprotected
        /// A service may fail, or get another value than the author meant.
        case malfunction
        /// A setting has no effect, and the service will probably work without it.
        case minor
        /// The result is what the author meant. Such a warning is not shown.
        case harmless
    }

    // Options
    case misspeltOptionKey, misspeltOptionLabel, misplacedOptionKey, misplacedOptionLabel, optionsUnderStrict

    // Variables
    case unsetVariable, unsetVariableInFile, skippedVariableLine, textAfterQuote, unreadVariableFile
    case carriageReturns, literalQuotes, dotenvGrammar, emptyVariable
    case unbalancedBrace, unbracedDefault, dockerInterpolatesDifferently
    case overriddenProjectName(isUsed: Bool)

    // Values
    case extraDocument, repeatedMerge, changedSpelling, truncatedNumber, decimalMode, droppedComment
    case silentAlerts
    case repeatedKey, hostWithoutAddress, secretContent, unknownKey, mountOption

    // Keys
    /// The key is that of the schema, such as `privileged`.
    case ignoredKey(String, Harm)
    case overruledKey(String)
    case containerNameAsHost, externalObject, unusedNetwork, unusedVolume, rejectedMount, rejectedTemplate
    case resetsAutoscaler, unusedBuild, buildKey, buildSecretKey
    /// A deployed service goes on without the setting of this key.
    case notApplied(String, Harm)

    // Relations between services
    case unknownDependency, dependencyCycle, sidecarOrder, notASidecar, newRestriction
    case meshBypass, meshUnknownCaller, meshUnreachableRoute, meshRefusedHost, meshOutsideCaller

    /// A line of Docker's client. Scripts may match it, so each is printed as it is.
    case docker
    /// What is written changes nothing, such as an item that is repeated.
    case redundant

    package var harm: Harm {
        switch self {
        case .ignoredKey(_, let harm), .notApplied(_, let harm): harm
        case .misspeltOptionKey, .misspeltOptionLabel, .misplacedOptionKey, .misplacedOptionLabel,
            .optionsUnderStrict, .overriddenProjectName(isUsed: true), .meshBypass, .notASidecar, .decimalMode,
            .newRestriction, .silentAlerts:
            .unprotected
        case .unsetVariable, .unsetVariableInFile, .skippedVariableLine, .textAfterQuote, .unreadVariableFile,
            .literalQuotes, .dotenvGrammar, .emptyVariable, .unbalancedBrace, .dockerInterpolatesDifferently,
            .extraDocument, .changedSpelling, .droppedComment, .hostWithoutAddress, .secretContent, .unknownKey,
            .containerNameAsHost, .rejectedMount, .rejectedTemplate, .resetsAutoscaler, .unusedBuild,
            .meshUnknownCaller, .meshUnreachableRoute, .meshRefusedHost, .meshOutsideCaller:
            .malfunction
        case .carriageReturns, .unbracedDefault, .overriddenProjectName(isUsed: false), .repeatedMerge,
            .truncatedNumber, .repeatedKey, .mountOption, .overruledKey, .externalObject, .unusedNetwork,
            .unusedVolume, .buildKey, .buildSecretKey, .unknownDependency, .dependencyCycle, .sidecarOrder, .docker:
            .minor
        case .redundant: .harmless
        }
    }
}

extension WarningKind {
    /// For a key that the schema marks as meaningless in a swarm.
    init(ignoring entry: Value.Entry) {
        let isHarmless: Bool =
            switch entry.key {
            // `IneffectiveKeys` warns of a container's name where it matters.
            case "expose", "attach", "develop", "app_protocol", "container_name": true
            case "links": entry.value.list?.allSatisfy { $0.string.map(Self.isPlainLink) ?? false } ?? false
            case "pull_policy": entry.value.string == "always"
            case "enable_ipv4": entry.value.bool == true
            case "oom_kill_disable", "use_api_socket": entry.value.bool == false
            case "ipc", "cgroup", "cgroupns_mode": entry.value.string == "private"
            default: false
            }
        let harm: Harm =
            switch entry.key {
            case "volumes_from", "volume_driver": .unprotected
            case "links", "external_links", "pid", "ipc", "uts", "ipv4_address", "ipv6_address", "post_start",
                "pre_start", "provider", "models", "use_api_socket", "device_cgroup_rules":
                .malfunction
            default: .minor
            }
        self = entry.key == "build" ? .unusedBuild : .ignoredKey(entry.key, isHarmless ? .harmless : harm)
    }

    /// Whether `SERVICE[:ALIAS]` gives the service no other name.
    private static func isPlainLink(_ link: String) -> Bool { Set(link.split(separator: ":")).count == 1 }
}
