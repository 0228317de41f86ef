// swift-tools-version: 6.3
import PackageDescription

/// A folder of `Sources`, mirrored in `Tests`.
enum Area: String {
    case base = "Base", system = "System", network = "Network", containers = "Containers"
    case cluster = "Cluster", server = "Server", client = "Client"

    /// The other areas whose modules this one may import.
    var below: [Area] {
        switch self {
        case .base: []
        case .system: [.base]
        case .network, .containers, .client: [.base, .system]
        case .cluster: [.base, .system, .network, .containers]
        case .server: [.base, .system, .network, .containers, .cluster]
        }
    }
}

/// Every target is one row: its name, its tier, and what it imports. It may also import whatever those import.
///
/// `CORE_ONLY=1` drops the adapters and their packages, so that the pure modules build and test in seconds;
/// `SWARM_ONLY=NameService,Store` keeps only the named modules, what they need, and their tests.
/// `SWARM_UNOPTIMIZED=1` optimizes nothing in a debug build. The tests read the rows from this file.
struct Module {
    /// A tool is an executable of pure modules alone. `c` is our own C code, and `library` a library of the system.
    /// A `stateless` library of the system only turns bytes into other bytes, so pure modules may import it.
    enum Tier { case pure, adapter, executable, tool, c, library, stateless }
    var name: String
    var tier: Tier
    var targets: [String]
    var products: [Target.Dependency]
    /// A folder inside the area, for modules that belong together.
    var group: String?
    var area = Area.base

    init(
        _ name: String, _ tier: Tier, _ targets: [String] = [], _ products: [Target.Dependency] = [],
        in group: String? = nil
    ) {
        (self.name, self.tier, self.targets, self.products, self.group) = (name, tier, targets, products, group)
    }

    var path: String { [area.rawValue, group, name].compactMap { $0 }.joined(separator: "/") }
    var isPure: Bool { tier == .pure || tier == .tool || tier == .stateless }
}

func product(_ name: String, _ package: String) -> Target.Dependency { .product(name: name, package: package) }

let hashTrees = product("HashTreeCollections", "swift-collections")
let deque = product("DequeModule", "swift-collections")
let heap = product("HeapModule", "swift-collections")
let logging = product("Logging", "swift-log")
let grpc: [Target.Dependency] = [
    product("GRPCCore", "grpc-swift-2"), product("GRPCProtobuf", "grpc-swift-protobuf"),
    product("SwiftProtobuf", "swift-protobuf"),
]
/// On Linux this product is only the transport's core, without TLS. See ContainerdTransport.
let grpcTransport = product("GRPCNIOTransportHTTP2TransportServices", "grpc-swift-nio-transport")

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

let areas: KeyValuePairs<Area, [Module]> = [
    .base: [
        Module("SwarmCore", .pure),
        Module("SwarmModel", .pure, ["SwarmCore"]),
        Module("Jobs", .pure, ["SwarmModel"]),
        Module("Reports", .pure, ["SwarmCore"]),
        // Bodies that the client and the daemon exchange and the simulator does not need
        Module("APITypes", .pure, ["SwarmModel"]),
        // What the node asks of the world; its own module, so that a change in the planner rebuilds no adapter
        Module("Ports", .pure, ["SwarmModel"]),
        Module("GoTemplate", .pure, ["SwarmCore"]),
        Module("YAML", .pure, ["SwarmCore", "CYAML"]),
        Module("Archives", .pure, ["SwarmCore", "CArchive"]),
        Module("BuildPlanning", .pure, ["SwarmModel"]),
        Module("Compose", .pure, ["BuildPlanning", "YAML", "APITypes", "Archives"]),
        Module("LogDrivers", .pure, ["Ports", "GoTemplate"]),
        Module("CYAML", .stateless),
        Module("CArchive", .stateless),
    ],
    .system: [
        Module("LibCrypto", .adapter, ["SwarmCore", "COpenSSL"]),
        Module("HostSystem", .adapter, ["Reports", "CLinux"], nio + [nioHTTP, nioSSL, httpClient]),
        Module("ClusterSecurity", .adapter, ["LibCrypto"]),
        Module("EngineHTTP", .adapter, ["SwarmModel", "LibCrypto", "HostSystem"], nio + [nioHTTP, nioSSL, logging]),
        Module("Telemetry", .adapter, [], [metrics]),
        Module("CLinux", .c), Module("CBuildInfo", .c), Module("CCrashReport", .c), Module("CAllocationCount", .c),
        Module("CNetlink", .library), Module("CNFTables", .library), Module("COpenSSL", .library),
        Module("CSQLite", .library), Module("CZlib", .library),
    ],
    .network: [
        Module("LoadBalancer", .pure, ["SwarmCore"]),
        Module("Overlay", .pure, ["Reports", "LoadBalancer"]),
        Module(
            "LinuxNetwork", .adapter, ["Overlay", "HostSystem", "ClusterSecurity", "CNFTables", "CNetlink"], [logging]),
        Module("NameService", .pure, ["SwarmCore"], in: "ServiceDiscovery"),
        Module("DNSServer", .adapter, ["NameService", "LinuxNetwork"], nio, in: "ServiceDiscovery"),
        Module("Peering", .pure, ["SwarmModel", "NameService"]),
        Module("PeerRelay", .adapter, ["HostSystem"], nio + [nioTLS, nioSSL]),
    ],
    .containers: [
        Module("Execution", .pure, ["SwarmModel"]),
        Module("LogGathering", .pure, ["Ports"]),
        Module("CDI", .pure, ["SwarmModel", "YAML"]),
        Module(
            "RegistryClient", .adapter, ["SwarmModel", "LibCrypto", "HostSystem"],
            nio + [nioHTTP, nioSSL, httpClient, logging]),
        Module("ContainerdAPI", .adapter, [], grpc),
        Module(
            "ContainerdRuntime", .adapter,
            [
                "Execution", "ContainerdAPI", "RegistryClient", "LogDrivers", "Telemetry", "CZlib", "CDI",
                "BuildPlanning", "Archives",
            ],
            grpc + nio + [nioHTTP, nioTLS, nioSSL, httpClient, logging, metrics, deque, grpcTransport]),
        Module("VolumeEngines", .adapter, ["SwarmModel", "HostSystem"]),
        Module("ImageBuilding", .adapter, ["BuildPlanning", "ContainerdRuntime"]),
    ],
    .cluster: [
        Module("Membership", .pure, ["SwarmCore"]),
        Module("Consensus", .pure, ["SwarmCore"], [deque]),
        Module("Store", .pure, ["SwarmModel", "GoTemplate"], [hashTrees]),
        Module("Admission", .pure, ["Allocation", "Jobs", "LogDrivers", "Scheduling"]),
        // Routes and certificates of the HTTPS edge. It uses API bodies, which the simulator must not import.
        Module("Edge", .pure, ["Admission", "APITypes"]),
        Module("Allocation", .pure, ["Store"]),
        Module("Scheduling", .pure, ["Store"], [heap]),
        Module("Orchestration", .pure, ["Jobs", "Admission", "Scheduling"], [hashTrees]),
        Module("Dispatching", .pure, ["Store"], [hashTrees]),
        Module(
            "SwarmNode", .pure,
            [
                "Membership", "Consensus", "Admission", "Orchestration", "Dispatching", "Overlay", "NameService",
                "Execution", "LogGathering", "Archives",
            ], [deque]),
        // The world in which seeds find what nobody thought of
        Module("Simulation", .pure, ["SwarmNode"], [deque]),
        Module("simulate", .tool, ["Simulation"]),
        Module("SwarmWire", .adapter, ["SwarmNode"]),
        Module(
            "Transport", .adapter, ["SwarmWire", "HostSystem", "ClusterSecurity"], nio + [nioTLS, nioSSL, logging]),
        Module("Persistence", .adapter, ["Consensus", "Dispatching", "HostSystem", "ClusterSecurity", "CSQLite"]),
    ],
    .server: [
        Module("Diagnostics", .pure, ["SwarmNode", "Edge"]),
        Module("Events", .pure, ["SwarmNode"], [deque]),
        Module("OTLPMessages", .adapter, [], [protobuf]),
        Module(
            "Monitoring", .adapter, ["Events", "HostSystem", "Telemetry", "OTLPMessages"],
            nio + [nioHTTP, nioSSL, httpClient, logging, metrics, tracing, protobuf]),
        Module(
            "DockerAPI", .adapter, ["Diagnostics", "EngineHTTP", "LogDrivers", "Telemetry"],
            nio + [nioHTTP, metrics]),
        Module("Dashboard", .adapter, ["DockerAPI", "Compose"], nio + [nioHTTP]),
        Module("CDashboard", .c),
        Module(
            "BuildKitAPI", .adapter, ["ImageBuilding", "EngineHTTP"],
            grpc + nio + [grpcTransport, product("NIOHTTP2", "swift-nio-http2")]),
        Module(
            "SwarmDaemon", .adapter,
            [
                "DNSServer", "Peering", "PeerRelay", "ImageBuilding", "Transport", "Persistence", "Diagnostics",
                "Monitoring", "Dashboard", "VolumeEngines", "Edge", "BuildKitAPI",
            ],
            nio + lifecycle + [tracing, nioHTTP, nioSSL, httpClient, logging, metrics]),
        Module("swarmd", .executable, ["SwarmDaemon", "CBuildInfo", "CCrashReport", "CDashboard"], [logging]),
    ],
    .client: [
        Module("SwarmClient", .adapter, ["APITypes", "HostSystem"], nio + [nioHTTP, nioSSL, httpClient]),
        Module(
            "SwarmCLI", .adapter, ["SwarmClient", "Compose", "Jobs", "LogDrivers", "Archives", "CSHA256"],
            nio + [nioHTTP, nioSSL]),
        Module("CTemplates", .c),
        Module("CSHA256", .stateless),
        Module("swarmctl", .executable, ["SwarmCLI", "CTemplates", "CLinux"]),
    ],
]

let modules: [Module] = areas.flatMap { area, rows in
    rows.map { row in
        var module = row
        module.area = area
        return module
    }
}

for module in modules {
    for name in module.targets {
        guard let other = modules.first(where: { $0.name == name }) else {
            fatalError("\(module.name) imports \(name), which has no row. Add one, or correct the name.")
        }
        let refusal = "\(module.path) must not import \(other.path)"
        if other.area != module.area, !module.area.below.contains(other.area) {
            fatalError("\(refusal), whose area is not below its own. Move what both need into a lower area.")
        }
        if module.isPure, !other.isPure {
            fatalError("\(refusal): a pure module imports only pure ones. Pass the result in as a value.")
        }
    }
}

/// Every other module has a test target of its name. These have no logic, or are tested through their users.
let untested: Set<String> = ["Ports", "APITypes", "Allocation", "ContainerdAPI", "OTLPMessages", "SwarmClient", "YAML"]
/// What a module's tests import beyond what the module does.
let testImports: [String: [String]] = [
    "PeerRelay": ["ClusterSecurity"], "Dashboard": ["CDashboard"], "Diagnostics": ["CAllocationCount"],
    "ContainerdRuntime": ["CAllocationCount"],
]

typealias TestRow = (name: String, path: String, targets: [String], products: [Target.Dependency])
let moduleTests: [TestRow] =
    modules.filter { ($0.tier == .pure || $0.tier == .adapter) && !untested.contains($0.name) }
    .map { ($0.name + "Tests", $0.path + "Tests", [$0.name] + testImports[$0.name, default: []], $0.products) }
/// These test the whole tree, the whole product, and stack files in the simulator.
let wholeTests: [TestRow] = [
    ("TidyTests", "TidyTests", ["SwarmCore"], []), ("ClusterTests", "ClusterTests", ["SwarmCore"], []),
    ("DeploymentTests", "DeploymentTests", ["Compose", "Diagnostics", "Simulation"], []),
]
let tests: [TestRow] = moduleTests + wholeTests

/// A newer compiler's warnings must not end a user's build. CI fails on them, with `Scripts/test --no-warnings`.
let lenient: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"), .enableUpcomingFeature("InternalImportsByDefault"),
]
let checked = lenient + [.enableUpcomingFeature("MemberImportVisibility")]
/// What is released leaves out a check at each access to a class's fields, which the tests' build makes.
let unguarded = SwiftSetting.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))
/// What is released carries Swift's library in itself: it runs where no toolchain is, and a tenth faster.
let selfContained = SwiftSetting.unsafeFlags(["-static-stdlib"], .when(configuration: .release))
/// These are the static parts of FoundationEssentials. The rest of Foundation needs ICU, so using it fails to link.
let selfContainedLink = LinkerSetting.unsafeFlags(
    ["-static-stdlib", "-l_FoundationCShims", "-l_FoundationCollections", "-lswiftSynchronization"]
        // No library calls the programs' functions, and the table of their names would take 8 MB.
        + ["-Xlinker", "--no-export-dynamic"],
    .when(configuration: .release))
let strict: [SwiftSetting] = [.strictMemorySafety(), unguarded]
/// The long tests simulate hundreds of clusters, so what the simulator runs is optimized in their debug build too.
let quick = SwiftSetting.unsafeFlags(["-O"], .when(configuration: .debug))
/// Generated code: Swift 6 mode, but its generator's habits are not ours to police.
let generated: [SwiftSetting] = [.swiftLanguageMode(.v6)]

/// The name by which pkg-config knows each library of the system, and Debian's packages for it.
let systemLibraries: [String: (pkgConfig: String, packages: [String])] = [
    "CNetlink": ("libnl-route-3.0", ["libnl-3-dev", "libnl-route-3-dev"]),
    "CNFTables": ("libnftables", ["libnftables-dev"]),
    "COpenSSL": ("libcrypto", ["libssl-dev"]),
    "CSQLite": ("sqlite3", ["libsqlite3-dev"]),
    "CZlib": ("zlib", ["zlib1g-dev"]),
]
/// Debian's package of each stateless library, and its name for the linker.
let statelessLibraries: [String: (package: String, name: String)] = [
    "CYAML": ("libyaml-dev", "yaml"),
    "CArchive": ("libarchive-dev", "archive"),
    "CSHA256": ("libssl-dev", "crypto"),
]
/// Folders of targets that hold no sources.
let excluded: [String: [String]] = [
    "CDashboard": ["Page"], "ClusterTests": ["Corpus", "Dockerfiles", "Scenarios"],
    "ComposeTests": ["Corpus", "Deployed"],
]

let coreOnly = Context.environment["CORE_ONLY"] == "1"
let only = Context.environment["SWARM_ONLY"].map { Set($0.split(separator: ",").map(String.init)) }

/// The named modules and everything under them; all modules when none is named.
func selection() -> [Module] {
    let candidates = coreOnly ? modules.filter { $0.isPure || $0.name == "CAllocationCount" } : modules
    guard let only else { return candidates }
    let underTest: [String] = tests.filter { only.contains($0.name) }.flatMap(\.targets)
    let wanted = withImports(only.union(["SwarmCore"] + underTest + only.flatMap { testImports[$0] ?? [] }))
    return candidates.filter { wanted.contains($0.name) }
}

/// These modules and all that they import, directly or not.
func withImports(_ names: Set<String>) -> Set<String> {
    let more = names.union(modules.filter { names.contains($0.name) }.flatMap(\.targets))
    return more == names ? names : withImports(more)
}

let optimized: Set<String> = Context.environment["SWARM_UNOPTIMIZED"] == "1" ? [] : withImports(["Simulation"])
let selected = selection()
let known = Set(selected.map(\.name))

/// SwiftPM compiles a module again only when a direct dependency changes, but its code also depends on the layout of
/// types in indirect ones. So all of them are declared.
func allDependencies(_ names: [String]) -> [Target.Dependency] {
    withImports(Set(names)).sorted().map { Target.Dependency(stringLiteral: $0) }
}

/// The stateless libraries under these modules. Jobs mount `swarmctl` into images that lack them, so it carries them.
func linkedLibraries(_ names: [String], isStatic: Bool = false) -> [LinkerSetting] {
    let libraries = withImports(Set(names)).sorted().compactMap { statelessLibraries[$0]?.name }
    guard isStatic else { return libraries.map { .linkedLibrary($0) } }
    // Unless unused code is dropped, libarchive brings all its writers, and libxml2, nettle and more for them.
    return libraries.map { .linkedLibrary(":lib\($0).a") } + [.unsafeFlags(["-Xlinker", "--gc-sections"])]
}

/// What the packages at the end of this file depend on, each with one of its products.
let indirect: [(name: String, version: Version, product: String)] = [
    ("swift-algorithms", "1.2.1", "Algorithms"), ("swift-asn1", "1.7.4", "SwiftASN1"),
    ("swift-async-algorithms", "1.1.4", "AsyncAlgorithms"), ("swift-atomics", "1.3.0", "Atomics"),
    ("swift-certificates", "1.21.1", "X509"), ("swift-configuration", "1.4.0", "Configuration"),
    ("swift-crypto", "4.5.2", "Crypto"), ("swift-http-structured-headers", "1.7.0", "RawStructuredFieldValues"),
    ("swift-http-types", "1.8.0", "HTTPTypes"), ("swift-nio-extras", "1.35.2", "NIOExtras"),
    ("swift-nio-http2", "1.46.0", "NIOHTTP2"), ("swift-nio-transport-services", "1.28.0", "NIOTransportServices"),
    ("swift-numerics", "1.1.1", "RealModule"), ("swift-service-context", "1.5.1", "ServiceContextModule"),
    ("swift-system", "1.8.1", "SystemPackage"),
]
/// SwiftPM warns of a package that no target uses. A use on another platform satisfies it, and compiles nothing.
let nominalUses: [Target.Dependency] = indirect.map {
    .product(name: $0.product, package: $0.name, condition: .when(platforms: [.wasi]))
}

let sourceTargets: [Target] = selected.map { module in
    let (path, library) = ("Sources/" + module.path, systemLibraries[module.name])
    let dependencies = allDependencies(module.targets) + module.products + (module.name == "swarmd" ? nominalUses : [])
    let settings =
        switch module.name {
        case "ContainerdAPI", "OTLPMessages": generated
        // Beside the whole of Foundation, which gRPC brings, the compiler takes C's `stat` for now Glibc's and now
        // CoreFoundation's, by the order in which it happens to read the files.
        case "ContainerdRuntime", "ImageBuilding", "BuildKitAPI": lenient + strict
        default: checked + strict
        }
    return switch module.tier {
    case .c: .target(name: module.name, path: path, exclude: excluded[module.name] ?? [])
    case .library:
        .systemLibrary(
            name: module.name, path: path, pkgConfig: library?.pkgConfig, providers: [.apt(library?.packages ?? [])])
    case .stateless:
        .systemLibrary(
            name: module.name, path: path, providers: statelessLibraries[module.name].map { [.apt([$0.package])] })
    case .executable, .tool:
        .executableTarget(
            name: module.name, dependencies: dependencies, path: path, swiftSettings: settings + [selfContained],
            linkerSettings: [selfContainedLink] + linkedLibraries(module.targets, isStatic: module.name == "swarmctl"))
    case .pure, .adapter:
        .target(
            name: module.name, dependencies: dependencies, path: path,
            swiftSettings: settings + (optimized.contains(module.name) ? [quick] : []))
    }
}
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
        name: test.name, dependencies: allDependencies(test.targets) + test.products, path: "Tests/" + test.path,
        exclude: excluded[test.name] ?? [], swiftSettings: checked + testIndex,
        linkerSettings: linkedLibraries(test.targets))
}

// Every version is exact, so that a user builds what was tested.
let corePackages: [Package.Dependency] = [
    .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0")
]
let adapterPackages: [Package.Dependency] = [
    .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
    .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", exact: "2.13.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
    .package(url: "https://github.com/apple/swift-distributed-tracing", exact: "1.7.3"),
    .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0"),
    .package(url: "https://github.com/swift-server/async-http-client", exact: "1.37.0"),
    .package(url: "https://github.com/grpc/grpc-swift-2", exact: "2.4.3"),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", exact: "2.9.2"),
    .package(url: "https://github.com/grpc/grpc-swift-protobuf", exact: "2.4.1"),
]
let indirectPackages: [Package.Dependency] = indirect.map {
    // Its default trait links all of Foundation, so the package that imports it turns that off too.
    let traits: Set<Package.Dependency.Trait> = $0.name == "swift-configuration" ? [] : [.defaults]
    return .package(url: "https://github.com/apple/" + $0.name, exact: $0.version, traits: traits)
}

let package = Package(
    name: "swarm",
    dependencies: coreOnly ? corePackages : corePackages + adapterPackages + indirectPackages,
    targets: sourceTargets + testTargets
)
