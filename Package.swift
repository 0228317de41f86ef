// swift-tools-version: 6.3
import PackageDescription

/// Every target is one row: its name, what it may import, and which tier it belongs to.
///
/// `CORE_ONLY=1` drops the adapters and their packages, so that the pure modules build and test in seconds;
/// `SWARM_ONLY=NameService,Store` keeps only the named modules, what they need, and their tests.
/// `SWARM_UNOPTIMIZED=1` optimizes nothing in a debug build. The tests read each row's name and tier from this file.
struct Module {
    /// A tool is an executable of pure modules alone.
    enum Tier { case pure, adapter, executable, tool }
    var name: String
    var tier: Tier
    var targets: [String]
    var products: [Target.Dependency]

    init(_ name: String, _ tier: Tier, _ targets: [String] = [], _ products: [Target.Dependency] = []) {
        (self.name, self.tier, self.targets, self.products) = (name, tier, targets, products)
    }
}

func product(_ name: String, _ package: String) -> Target.Dependency { .product(name: name, package: package) }

let collections: [Target.Dependency] = [
    product("HashTreeCollections", "swift-collections"), product("DequeModule", "swift-collections"),
]
let logging = product("Logging", "swift-log")
let grpc: [Target.Dependency] = [
    product("GRPCCore", "grpc-swift-2"), product("GRPCProtobuf", "grpc-swift-protobuf"),
    product("SwiftProtobuf", "swift-protobuf"),
]

let nio: [Target.Dependency] = [product("NIOCore", "swift-nio"), product("NIOPosix", "swift-nio")]
let nioHTTP = product("NIOHTTP1", "swift-nio")
let nioTLS = product("NIOTLS", "swift-nio")
let nioSSL = product("NIOSSL", "swift-nio-ssl")
let httpClient = product("AsyncHTTPClient", "async-http-client")
let metrics = product("CoreMetrics", "swift-metrics")
let tracing = product("Tracing", "swift-distributed-tracing")
let protobuf = product("SwiftProtobuf", "swift-protobuf")
let lifecycle = [
    product("ServiceLifecycle", "swift-service-lifecycle"), product("UnixSignals", "swift-service-lifecycle"),
]

let modules: [Module] = [
    // Words
    Module("SwarmCore", .pure),
    Module("SwarmModel", .pure, ["SwarmCore"]),
    // What the node asks of the world; its own module, so that a change in the planner rebuilds no adapter
    Module("Ports", .pure, ["SwarmCore", "SwarmModel"]),
    // Pure
    Module("GoTemplate", .pure),
    Module("LogGathering", .pure, ["SwarmCore", "SwarmModel", "Ports"]),
    Module("NameMatching", .pure),
    Module("Tar", .pure, ["SwarmCore"]),
    Module("BuildPlanning", .pure, ["SwarmCore", "SwarmModel"]),
    Module("LogDrivers", .pure, ["SwarmCore", "SwarmModel", "Ports", "GoTemplate", "NameMatching"]),
    // Stack files; the CLI's alone, never swarmd's
    Module("Compose", .pure, ["SwarmCore", "SwarmModel", "Affinity", "BuildPlanning"]),
    Module("Cron", .pure, ["SwarmCore"]),
    Module("JobRuns", .pure, ["SwarmCore", "SwarmModel", "Cron"]),
    Module("Membership", .pure, ["SwarmCore"], collections),
    Module("Consensus", .pure, ["SwarmCore"], collections),
    Module("Store", .pure, ["SwarmCore", "SwarmModel"], collections),
    Module("Admission", .pure, ["SwarmCore", "SwarmModel", "Store"]),
    Module("Allocation", .pure, ["SwarmCore", "SwarmModel", "Store"]),
    Module("Affinity", .pure, ["SwarmCore", "SwarmModel"]),
    Module("Scheduling", .pure, ["SwarmCore", "SwarmModel", "Store", "Affinity"]),
    Module("Orchestration", .pure, ["JobRuns", "SwarmCore", "SwarmModel", "Store", "Scheduling", "Allocation"]),
    Module("Dispatching", .pure, ["SwarmCore", "SwarmModel", "Store", "GoTemplate"]),
    Module("Execution", .pure, ["SwarmCore", "SwarmModel"]),
    Module("Overlay", .pure, ["SwarmCore"]),
    Module("NetworkPolicy", .pure, ["SwarmCore", "Overlay"]),
    Module("OverlayEncryption", .pure, ["SwarmCore"]),
    Module("NameService", .pure, ["SwarmCore"]),
    Module("Peering", .pure, ["SwarmCore", "SwarmModel", "NameService"]),
    Module("Diagnosis", .pure, ["SwarmCore"]),
    Module(
        "ClusterDiagnosis", .pure,
        ["SwarmCore", "SwarmModel", "Store", "Dispatching", "Overlay", "Diagnosis", "NetworkPolicy", "SwarmNode"]),
    Module("Explanations", .pure, ["SwarmCore"]),
    Module(
        "Explaining", .pure,
        [
            "JobRuns", "SwarmCore", "SwarmModel", "Store", "Allocation", "Scheduling", "Orchestration", "Explanations",
            "Autoscaling",
        ]),
    Module("ImageSharing", .pure, ["SwarmCore", "SwarmModel"]),
    Module("EventWebhook", .pure, ["SwarmCore"]),
    Module("ImageRules", .pure, ["SwarmCore", "SwarmModel"]),
    Module("Autoscaling", .pure, ["SwarmCore", "SwarmModel", "Store"]),
    Module("CISBenchmark", .pure, ["SwarmCore", "SwarmModel", "Diagnosis"]),
    Module("FilePersistence", .pure, ["SwarmCore", "SwarmModel", "Store", "Tar"]),
    Module("NodeLifecycle", .pure, ["SwarmCore"]),
    Module(
        "SwarmNode", .pure,
        [
            "JobRuns",
            "SwarmCore", "SwarmModel", "Membership", "Consensus", "Store", "Allocation", "Scheduling", "Orchestration",
            "Affinity",
            "Dispatching", "Execution", "Overlay", "NameService", "Ports", "LogGathering", "ImageRules",
            "Admission",
        ]),
    Module("AuditLog", .pure, ["SwarmCore", "SwarmModel", "Store", "SwarmNode", "Admission", "ImageRules"]),
    Module("DaemonLog", .pure, ["Autoscaling", "SwarmCore", "SwarmModel", "Store", "AuditLog"]),
    // The world in which seeds find what nobody thought of
    Module(
        "Simulation", .pure,
        [
            "JobRuns",
            "Scheduling",
            "Autoscaling", "Admission",
            "SwarmCore", "SwarmModel", "Membership", "Consensus", "Store", "Allocation", "Dispatching", "Execution",
            "Overlay", "NameService", "Ports", "SwarmNode", "NodeLifecycle",
        ]),
    // Adapters
    Module("LibCrypto", .adapter, ["SwarmCore", "COpenSSL"]),
    Module("Threading", .adapter, ["SwarmCore", "CLinux"]),
    Module("LogOutput", .adapter, ["SwarmCore", "DaemonLog", "Threading"], [logging]),
    Module("Listening", .adapter, [], nio),
    Module("PeerRelay", .adapter, ["SwarmCore", "Listening"], nio + [nioTLS, nioSSL]),
    Module("ClusterSecurity", .adapter, ["SwarmCore", "LibCrypto"]),
    Module("Backup", .adapter, ["SwarmCore", "LibCrypto", "ClusterSecurity"]),
    Module("RegistryLogins", .adapter, ["SwarmCore", "CLinux"]),
    Module(
        "RegistryClient", .adapter, ["SwarmCore", "SwarmModel", "LibCrypto", "RegistryLogins"],
        nio + [nioHTTP, nioSSL, httpClient, logging]),
    Module("ImageVerification", .adapter, ["SwarmCore", "SwarmModel", "ImageRules", "LibCrypto", "RegistryClient"]),
    Module(
        "Persistence", .adapter,
        ["SwarmCore", "SwarmModel", "Consensus", "Dispatching", "ClusterSecurity", "CLinux", "CSQLite", "Threading"]),
    Module("VolumePlugins", .adapter, ["SwarmCore"], nio + [nioHTTP, nioSSL, httpClient]),
    Module("ContainerdAPI", .adapter, [], grpc),
    Module(
        "ContainerdRuntime", .adapter,
        [
            "SwarmCore", "SwarmModel", "Ports", "Execution", "ContainerdAPI", "CLinux", "LibCrypto", "RegistryClient",
            "ImageSharing", "LogDrivers", "CZlib", "VolumePlugins", "Tar", "Telemetry",
        ],
        grpc + nio + [
            nioTLS, nioSSL, logging, metrics,
            // On Linux this product is only the transport's core, without TLS. See ContainerdTransport.
            product("GRPCNIOTransportHTTP2TransportServices", "grpc-swift-nio-transport"),
        ]),
    Module(
        "LinuxNetwork", .adapter,
        [
            "SwarmCore", "Overlay", "OverlayEncryption", "NetworkPolicy", "CNetlink", "CNFTables", "CLinux", "Threading",
            "Listening",
        ],
        [logging]),
    Module(
        "WireGuard", .adapter,
        ["SwarmCore", "OverlayEncryption", "LinuxNetwork", "LibCrypto", "ClusterSecurity", "CLinux", "Threading"],
        [logging]),
    Module("DNSServer", .adapter, ["SwarmCore", "NameService", "LinuxNetwork", "CLinux", "Listening"], nio + [logging]),
    Module(
        "ImageBuilding", .adapter,
        [
            "SwarmCore", "SwarmModel", "BuildPlanning", "Tar", "ContainerdRuntime", "RegistryClient", "LibCrypto",
            "Threading", "CLinux",
        ]),
    Module("HostInspection", .adapter, ["SwarmCore", "Diagnosis", "CLinux"]),
    Module("Telemetry", .adapter, [], [metrics]),
    Module("NodeUsage", .adapter, ["SwarmCore", "Ports", "Telemetry", "Threading"]),
    Module("EngineHTTP", .adapter, ["SwarmCore", "SwarmModel", "LibCrypto", "Listening"], nio + [nioHTTP, nioSSL, logging]),
    Module(
        "AccessControl", .adapter, ["SwarmCore", "SwarmModel", "Store", "SwarmNode", "LibCrypto", "EngineHTTP"],
        [product("NIOCore", "swift-nio"), nioHTTP]),
    Module(
        "NodeStreams", .adapter, ["SwarmCore", "SwarmModel", "EngineHTTP"], [product("NIOCore", "swift-nio"), nioHTTP]),
    Module(
        "DockerAPI", .adapter,
        [
            "JobRuns", "LibCrypto",
            "SwarmCore", "SwarmModel", "Store", "Ports", "SwarmNode", "LogGathering", "LogDrivers", "NameMatching",
            "Dispatching", "EngineHTTP", "Telemetry", "Admission", "Explanations",
        ],
        nio + [nioHTTP, logging, metrics]),
    Module(
        "Dashboard", .adapter,
        [
            "SwarmCore", "SwarmModel", "Store", "SwarmNode", "Overlay", "LibCrypto", "EngineHTTP", "DockerAPI",
            "Explanations",
        ],
        [product("NIOCore", "swift-nio"), nioHTTP]),
    Module("PrometheusQuery", .adapter, ["SwarmCore"], nio + [nioHTTP, nioSSL, httpClient]),
    Module("OTLPMessages", .adapter, [], [protobuf]),
    Module(
        "TraceExport", .adapter, ["SwarmCore", "OTLPMessages", "Telemetry"],
        nio + [nioHTTP, nioSSL, httpClient, logging, metrics, tracing, protobuf]),
    Module(
        "DeploymentTracing", .adapter,
        ["SwarmCore", "SwarmModel", "Store", "Dispatching", "Overlay", "SwarmNode", "AuditLog", "TraceExport"],
        [tracing]),
    Module(
        "SwarmWire", .adapter,
        [
            "SwarmCore", "SwarmModel", "Ports", "Store", "Consensus", "Membership", "Dispatching", "SwarmNode",
            "LogGathering",
        ]),
    Module(
        "Transport", .adapter,
        [
            "SwarmCore", "SwarmModel", "Membership", "Consensus", "SwarmNode", "LibCrypto", "ClusterSecurity",
            "SwarmWire", "Listening",
        ],
        nio + [nioTLS, nioSSL, logging]),
    Module(
        "SwarmDaemon", .adapter,
        [
            "Cron", "JobRuns",
            "AccessControl", "FilePersistence",
            "Admission", "BuildPlanning", "ImageBuilding",
            "Autoscaling", "PrometheusQuery",
            "Membership", "Dispatching", "ClusterSecurity", "LibCrypto", "Transport", "SwarmCore", "SwarmModel",
            "Store", "Consensus", "Ports", "SwarmNode", "Overlay", "NameService", "RegistryClient", "NetworkPolicy",
            "OverlayEncryption", "WireGuard", "Dashboard", "DaemonLog", "LogOutput",
            "ImageSharing", "EventWebhook",
            "Peering", "PeerRelay",
            "ImageRules", "ImageVerification", "CISBenchmark", "NodeStreams", "Explaining", "Explanations",
            "Execution", "Allocation", "Persistence", "ContainerdRuntime", "LinuxNetwork", "DNSServer",
            "EngineHTTP", "DockerAPI", "CLinux", "LogGathering", "SwarmWire", "Diagnosis", "HostInspection",
            "NodeUsage", "Scheduling",
            "LogDrivers", "Threading", "Telemetry", "NodeLifecycle", "Backup", "ClusterDiagnosis", "AuditLog",
            "TraceExport", "DeploymentTracing",
        ],
        nio + lifecycle + [tracing, nioHTTP, nioSSL, httpClient, logging, metrics]),
    Module("SwarmClient", .adapter, ["SwarmCore", "SwarmModel"], nio + [nioHTTP, nioSSL, httpClient]),
    Module(
        "SwarmCLI", .adapter,
        [
            "JobRuns",
            "BuildPlanning",
            "OverlayEncryption",
            "SwarmCore", "SwarmModel", "SwarmClient", "GoTemplate", "Compose", "Diagnosis", "HostInspection",
            "RegistryLogins", "LogDrivers", "Tar", "ImageRules", "Explanations",
        ],
        nio + [nioHTTP]),
    Module("simulate", .tool, ["Simulation", "SwarmCore"]),
    Module("swarmctl", .executable, ["SwarmCLI"]),
    Module(
        "swarmd", .executable, ["CBuildInfo", "CDashboard", "CLinux", "SwarmCore", "SwarmDaemon", "Telemetry"],
        [logging]),
]

/// Seams without logic of their own, and planner steps that the node machine's scenarios exercise.
let untested: Set<String> = ["Ports", "Explanations", "Allocation", "Orchestration"]

/// Test targets and the modules that each exercises; a test target may import only these.
let tests: [(name: String, targets: [String], products: [Target.Dependency])] =
    modules.filter { $0.tier == .pure && !untested.contains($0.name) }
    .map { ("\($0.name)Tests", [$0.name] + $0.targets, $0.products) } + [
        ("TidyTests", ["SwarmCore"], []),
        ("ClusterTests", ["SwarmCore"], []),
        ("EngineHTTPTests", ["EngineHTTP", "SwarmModel"], [nioHTTP, nioSSL, logging]),
        ("ImageBuildingTests", ["ImageBuilding", "BuildPlanning", "SwarmCore", "Tar"], []),
        ("TelemetryTests", ["Telemetry"], [metrics]),
        ("NodeUsageTests", ["NodeUsage", "Ports", "SwarmCore", "SwarmModel", "Telemetry"], []),
        (
            "DockerAPITests",
            [
                "DockerAPI", "EngineHTTP", "Telemetry", "SwarmCore", "SwarmModel", "SwarmNode", "Store", "Ports",
                "LogGathering", "Admission",
            ],
            nio + [nioHTTP]
        ),
        (
            "AccessControlTests", ["AccessControl", "EngineHTTP", "SwarmCore", "SwarmModel"],
            [product("NIOCore", "swift-nio"), nioHTTP]
        ),
        (
            "NodeStreamsTests", ["NodeStreams", "EngineHTTP", "SwarmCore", "SwarmModel"],
            [product("NIOCore", "swift-nio"), nioHTTP]
        ),
        (
            "DashboardTests",
            ["Dashboard", "CDashboard", "EngineHTTP", "SwarmCore", "SwarmModel", "Store", "Overlay", "LibCrypto"],
            [product("NIOCore", "swift-nio"), nioHTTP]
        ),
        (
            "TraceExportTests", ["TraceExport", "OTLPMessages", "Telemetry", "SwarmCore"],
            [logging, tracing, protobuf]
        ),
        (
            "DeploymentTracingTests",
            [
                "DeploymentTracing", "TraceExport", "SwarmCore", "SwarmModel", "Store", "Dispatching", "Overlay",
                "SwarmNode",
            ],
            [tracing]
        ),
        ("PrometheusQueryTests", ["PrometheusQuery", "SwarmCore"], nio),
        ("PeerRelayTests", ["PeerRelay", "ClusterSecurity", "LibCrypto", "SwarmCore"], []),
        ("BackupTests", ["Backup", "SwarmCore", "LibCrypto"], []),
        (
            "ImageVerificationTests",
            ["ImageVerification", "ImageRules", "RegistryClient", "LibCrypto", "SwarmCore", "SwarmModel"],
            nio + [nioHTTP]
        ),
        ("LibCryptoTests", ["LibCrypto", "SwarmCore"], []),
        ("LogOutputTests", ["LogOutput", "DaemonLog", "SwarmCore"], [logging]),
        ("ThreadingTests", ["Threading"], []),
        ("ClusterSecurityTests", ["ClusterSecurity", "SwarmCore", "LibCrypto"], []),
        (
            "RegistryClientTests", ["RegistryClient", "RegistryLogins", "SwarmCore", "SwarmModel", "LibCrypto"],
            nio + [nioHTTP, httpClient, logging]
        ),
        ("SwarmCLITests", ["SwarmCLI", "SwarmClient", "SwarmCore", "SwarmModel", "Compose", "Explanations", "Tar"], []),
        (
            "PersistenceTests",
            ["Persistence", "SwarmCore", "SwarmModel", "Consensus", "Dispatching", "ClusterSecurity", "Threading"], []
        ),
        (
            "ContainerdRuntimeTests",
            [
                "ContainerdRuntime", "ContainerdAPI", "SwarmCore", "SwarmModel", "Ports", "LogDrivers", "RegistryClient",
                "VolumePlugins", "Tar", "ImageSharing",
            ],
            grpc + [logging]
        ),
        (
            "LinuxNetworkTests",
            ["LinuxNetwork", "SwarmCore", "Overlay", "CNetlink", "CNFTables", "CLinux"],
            [logging]
        ),
        (
            "DNSServerTests", ["DNSServer", "NameService", "LinuxNetwork", "SwarmCore"],
            nio + [logging]
        ),
        (
            "SwarmWireTests",
            [
                "SwarmWire", "SwarmCore", "SwarmModel", "Store", "Consensus", "Membership", "Dispatching", "SwarmNode",
                "Ports", "LogGathering",
            ],
            []
        ),
        (
            "TransportTests",
            [
                "Transport", "SwarmWire", "SwarmCore", "SwarmModel", "Consensus", "Membership", "Dispatching",
                "SwarmNode", "ClusterSecurity", "LibCrypto", "LogGathering", "Ports", "Listening",
            ],
            nio + [nioTLS, nioSSL, logging]
        ),
        (
            "SwarmDaemonTests",
            [
                "AccessControl",
                "SwarmDaemon", "DockerAPI", "SwarmCore", "SwarmModel", "SwarmNode", "SwarmWire", "Transport", "ClusterSecurity",
                "LibCrypto", "LogGathering", "Ports", "NameService", "RegistryClient", "ContainerdRuntime",
                "Consensus", "Membership", "NodeLifecycle", "Overlay", "Persistence", "Store", "Backup", "NodeStreams",
                "AuditLog", "Execution", "EngineHTTP", "ImageRules", "Dashboard", "Telemetry",
                "ImageSharing", "EventWebhook",
            ],
            nio + [nioHTTP, logging]
        ),
    ]

let lenient: [SwiftSetting] = [
    .swiftLanguageMode(.v6), .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"), .enableUpcomingFeature("InternalImportsByDefault"),
]
let checked = lenient + [.enableUpcomingFeature("MemberImportVisibility")]
/// What is released leaves out a check at each access to a class's fields, which the tests' build makes.
let unguarded = SwiftSetting.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))
/// What is released carries Swift's library in itself: it runs where no toolchain is, and a tenth faster. A `main`
/// under which Foundation is used imports all of it, since only that tells the linker which parts there are.
let selfContained = SwiftSetting.unsafeFlags(["-static-stdlib"], .when(configuration: .release))
let strict: [SwiftSetting] = [.strictMemorySafety(), unguarded]
/// The tests simulate hundreds of clusters, so what the simulator runs is optimized in their build too.
let quick = SwiftSetting.unsafeFlags(["-O"], .when(configuration: .debug))
/// Generated code: Swift 6 mode, but its generator's habits are not ours to police.
let generated: [SwiftSetting] = [.swiftLanguageMode(.v6)]

let systemLibraries: [Target] = [
    .systemLibrary(
        name: "CNetlink", pkgConfig: "libnl-route-3.0", providers: [.apt(["libnl-3-dev", "libnl-route-3-dev"])]),
    .systemLibrary(name: "CNFTables", pkgConfig: "libnftables", providers: [.apt(["libnftables-dev"])]),
    .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
    .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
    .target(name: "CLinux"),
    .target(name: "CBuildInfo"),
    .target(name: "CDashboard", exclude: ["Page"]),
]

let coreOnly = Context.environment["CORE_ONLY"] == "1"
let only = Context.environment["SWARM_ONLY"].map { Set($0.split(separator: ",").map(String.init)) }

/// The named modules and everything under them; all modules when none is named.
func selection() -> [Module] {
    let candidates = coreOnly ? modules.filter { $0.tier == .pure || $0.tier == .tool } : modules
    guard let only else { return candidates }
    let wanted = withImports(only.union(["SwarmCore"]))
    return candidates.filter { wanted.contains($0.name) }
}

/// These modules and all that they import, directly or not.
func withImports(_ names: Set<String>) -> Set<String> {
    let more = names.union(modules.filter { names.contains($0.name) }.flatMap(\.targets))
    return more == names ? names : withImports(more)
}

let optimized: Set<String> = Context.environment["SWARM_UNOPTIMIZED"] == "1" ? [] : withImports(["Simulation"])
let selected = selection()
let selectedNames = Set(selected.map(\.name))
let usedLibraries = systemLibraries.filter { library in selected.contains { $0.targets.contains(library.name) } }
let known = selectedNames.union(usedLibraries.map(\.name))

/// SwiftPM compiles a module again only when a direct dependency changes, but its code also depends on the layout of
/// types in indirect ones. So all of them are declared.
func allDependencies(_ names: [String]) -> [Target.Dependency] {
    withImports(Set(names)).sorted().map { Target.Dependency(stringLiteral: $0) }
}

let sourceTargets: [Target] = selected.map { module in
    let dependencies = allDependencies(module.targets) + module.products
    let settings =
        switch module.name {
        case "ContainerdAPI", "OTLPMessages": generated
        // Beside the whole of Foundation, which gRPC brings, the compiler takes C's `stat` for now Glibc's and now
        // CoreFoundation's, by the order in which it happens to read the files.
        case "ContainerdRuntime", "ImageBuilding": lenient + strict
        default: checked + strict
        }
    return switch module.tier {
    case .executable, .tool:
        .executableTarget(
            name: module.name, dependencies: dependencies, swiftSettings: settings + [selfContained],
            linkerSettings: [.unsafeFlags(["-static-stdlib"], .when(configuration: .release))])
    case .pure, .adapter:
        .target(
            name: module.name, dependencies: dependencies,
            swiftSettings: settings + (optimized.contains(module.name) ? [quick] : []))
    }
}
/// Folders of test targets that hold no sources.
let fixtures: [String: [String]] = ["ClusterTests": ["Corpus", "Scenarios"], "ComposeTests": ["Corpus", "Deployed"]]
/// The scripts build without an index, but SwiftPM needs one of the tests.
let testIndex: [SwiftSetting] =
    Context.environment["SWARM_TEST_INDEX"].map {
        [.unsafeFlags(["-index-store-path", $0, "-index-ignore-system-modules"])]
    } ?? []
let testTargets: [Target] = tests.filter { test in
    let subject = String(test.name.dropLast("Tests".count))
    let chosen = only.map { $0.contains(subject) || $0.contains(test.name) } ?? true
    return chosen && test.targets.allSatisfy(known.contains)
}.map { test in
    .testTarget(
        name: test.name, dependencies: allDependencies(test.targets) + test.products,
        exclude: fixtures[test.name] ?? [], swiftSettings: checked + testIndex)
}

let corePackages: [Package.Dependency] = [
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0")
]
let adapterPackages: [Package.Dependency] = [
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
    .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0"),
    .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
    .package(url: "https://github.com/grpc/grpc-swift-2", from: "2.4.3"),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", from: "2.9.2"),
    .package(url: "https://github.com/grpc/grpc-swift-protobuf", from: "2.4.1"),
]

let package = Package(
    name: "swarm",
    dependencies: coreOnly ? corePackages : corePackages + adapterPackages,
    targets: usedLibraries + sourceTargets + testTargets
)
