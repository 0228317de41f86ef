package import EngineHTTP
import FoundationEssentials
import LogDrivers
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
package import SwarmNode
import Synchronization
package import Telemetry

/// Docker's routes over one node.
package struct EngineRoutes: Sendable {
    package static let minimumVersion = APIVersion(1, 24)
    package static let maximumVersion = APIVersion(1, 50)
    /// The release of Docker whose API is `maximumVersion`, for tools that check the engine's version. It has no
    /// suffix: cAdvisor refuses a text with two versions in it, and a pre-release would rank below this release.
    package static let dockerVersion = "28.2.2"
    let node: any ControlPlane
    /// The daemon's own lines for the `Warnings` of `GET /info`.
    var nodeWarnings: @Sendable () async -> [String] = { [] }
    private let eventLines = EventLines()

    /// `log` receives the warnings about fields without effect that Docker's client would not print.
    package static func router(
        _ node: any ControlPlane, metrics: PrometheusRegistry = .shared,
        authenticate: @escaping Router.Authenticator = Router.everyClientIsAdmin,
        log: @escaping @Sendable (_ route: String, _ warning: String) -> Void = { _, _ in },
        nodeWarnings: @escaping @Sendable () async -> [String] = { [] }
    ) -> Router {
        var router = Router(
            versions: minimumVersion...maximumVersion, authenticate: authenticate,
            observe: RequestMetrics(registry: metrics).record, describe: StatusMapping.describe)
        let routes = EngineRoutes(node: node, nodeWarnings: nodeWarnings)
        routes.addSystem(&router)
        routes.addSwarm(&router)
        routes.addServices(&router)
        RolloutRoutes(node: node).add(to: &router)
        BaselineRoutes(node: node).add(to: &router)
        PolicyRoutes(node: node).add(to: &router)
        routes.addTasks(&router)
        routes.addNetworks(&router)
        routes.addFiles(&router)
        routes.addContainers(&router)
        routes.addImages(&router)
        routes.addVolumes(&router)
        FieldReview.add(to: &router, log: log)
        return router
    }

    static func json(_ value: some Encodable, _ status: HTTPResponseStatus = .ok) throws -> Response {
        .json(status, bytes: try OrderedJSON.encode(value))
    }

    /// All objects as they are now, or a refusal when this node is no manager.
    func managed() async throws(SwarmError) -> ObjectStore { try await node.read() }

    /// As ``managed()``, and where that is refused what this node has: nothing on a worker, and what was agreed last on
    /// a manager without a quorum.
    func current() async -> ObjectStore {
        do { return try await node.read() } catch { return await node.snapshot() }
    }

    /// The objects of ``managed()`` that the caller may see.
    func visible(to request: Request) async throws(SwarmError) -> Visibility {
        Visibility(request.principal, try await managed())
    }

    /// This node's containers, images and volumes that the caller may see.
    func local(to request: Request) -> LocalVisibility { LocalVisibility(request.principal, node) }

    // MARK: System

    private func addSystem(_ router: inout Router) {
        for method in [HTTPMethod.GET, .HEAD] {
            router.on(method, "/_ping", access: .open, stacks: .shared, mayBlock: false) { _ in
                let state = await node.localState()
                let swarm =
                    state.state == .active
                    ? (state.isManager ? "active/manager" : "active/worker") : state.state.rawValue
                let headers: HTTPHeaders = [
                    "Content-Type": "text/plain; charset=utf-8",
                    "Cache-Control": "no-cache, no-store, must-revalidate",
                    "Pragma": "no-cache", "Builder-Version": "1", "Swarm": swarm,
                ]
                return Response(
                    .ok, headers: headers, body: .bytes(ByteBuffer(string: method == .HEAD ? "" : "OK")))
            }
        }
        router.on(.GET, "/version", access: .viewer, stacks: .shared, mayBlock: false) { _ in try Self.json(version()) }
        router.on(.GET, "/info", access: .viewer, stacks: .filtered) { try Self.json(await info(for: $0.principal)) }
        router.on(.GET, "/events", access: .viewer, stacks: .filtered, mayBlock: false) { try await events($0) }
        router.on(.GET, "/plugins", access: .viewer, stacks: .shared) { _ in try Self.json([String]()) }
    }

    private func version() -> JSONValue {
        let facts = node.facts
        let architecture = JSONValue.string(MachineArchitecture.imageName)
        let details: JSONValue = [
            "ApiVersion": .string(Self.maximumVersion.description), "Arch": architecture,
            "BuildTime": .string(facts.buildTime),
            "Experimental": "false", "GitCommit": .string(facts.gitCommit), "GoVersion": "",
            "KernelVersion": .string(facts.kernelVersion),
            "MinAPIVersion": .string(Self.minimumVersion.description),
            "Os": "linux",
        ]
        return [
            "Platform": ["Name": "swarmd"],
            "Components": [
                ["Name": "Engine", "Version": .string(Self.dockerVersion), "Details": details],
                ["Name": "swarmd", "Version": .string(facts.version)],
            ],
            "SwarmdVersion": .string(facts.version),
            "Version": .string(Self.dockerVersion), "ApiVersion": .string(Self.maximumVersion.description),
            "MinAPIVersion": .string(Self.minimumVersion.description), "GitCommit": .string(facts.gitCommit),
            "GoVersion": "", "Os": "linux", "Arch": architecture, "KernelVersion": .string(facts.kernelVersion),
            "BuildTime": .string(facts.buildTime),
        ]
    }

    private func info(for principal: Principal) async throws -> JSONValue {
        let facts = node.facts
        let containers = (try? await LocalVisibility(principal, node).containers()) ?? []
        let images = (try? await LocalVisibility(principal, node).images().count) ?? 0
        let cdi: DeviceInventory = node.runtime.deviceInventory
        let volumeDrivers = ["local"] + (await node.volumes.volumePlugins())
        func count(_ state: ContainerState) -> JSONValue {
            .integer(Int64(containers.filter { $0.state == state }.count))
        }
        // As in Docker, those that never ran are among them.
        let stopped = containers.filter { $0.state == .exited || $0.state == .created }.count
        let security = (facts.hasAppArmor ? ["name=apparmor"] : []) + ["name=seccomp,profile=builtin"]
        let answer: JSONValue = [
            "ID": .string((await node.localState()).nodeID), "Name": .string(facts.hostname),
            "Containers": .integer(Int64(containers.count)), "ContainersRunning": count(.running),
            "ContainersPaused": count(.paused), "ContainersStopped": .integer(Int64(stopped)),
            "Images": .integer(Int64(images)), "Driver": "overlayfs", "DriverStatus": [],
            "Plugins": [
                "Volume": .strings(volumeDrivers),
                "Network": ["bridge", "host", "macvlan", "null", "overlay"], "Authorization": .null,
                "Log": .strings(LogDriver.allCases.map(\.rawValue)),
            ],
            // What containers can be limited in; older clients warn of what is not said to be there.
            "MemoryLimit": facts.enforces(.memory), "SwapLimit": facts.enforces(.swap),
            "CpuCfsPeriod": facts.enforces(.cpu), "CpuCfsQuota": facts.enforces(.cpu),
            "CPUShares": facts.enforces(.cpuShares), "CPUSet": facts.enforces(.cpuset),
            "PidsLimit": facts.enforces(.pids), "IPv4Forwarding": true,
            "OomKillDisable": facts.enforces(.oomKillDisable),
            "Debug": false, "NFd": 0, "NGoroutines": 0, "NEventsListener": 0,
            "SystemTime": .time(node.now()), "LoggingDriver": "json-file", "CgroupDriver": "cgroupfs",
            "CgroupVersion": .string(facts.cgroupVersion), "KernelVersion": .string(facts.kernelVersion),
            "OperatingSystem": .string(facts.operatingSystem), "OSVersion": .string(facts.osVersion),
            "OSType": "linux",
            "Architecture": .string(facts.architecture), "IndexServerAddress": "https://index.docker.io/v1/",
            "RegistryConfig": RegistryInfo.document(facts), "NCPU": .integer(Int64(facts.cpuCount)),
            "HttpProxy": .string(facts.httpProxy), "HttpsProxy": .string(facts.httpsProxy),
            "NoProxy": .string(facts.noProxy),
            "MemTotal": .integer(facts.memoryBytes),
            "DockerRootDir": .string(facts.dataDirectory), "Labels": .strings(facts.labels),
            "ExperimentalBuild": false,
            "ServerVersion": .string(Self.dockerVersion),
            "Runtimes": runtimes, "DefaultRuntime": .string(facts.runtimes.defaultName),
            "GenericResources": cdi.shownResources(beside: facts.genericResources),
            "CDISpecDirs": .strings(cdi.directories), "DiscoveredDevices": cdi.shownDevices,
            "InitBinary": "tini", "SecurityOptions": .strings(security),
            "Warnings": await warnings(), "LiveRestoreEnabled": true, "Isolation": "",
            "Swarm": await swarmInfo(for: principal), "SwarmdVersion": .string(facts.version),
        ]
        return answer
    }

    private var runtimes: JSONValue {
        var members: [String: JSONValue] = [:]
        for runtime in node.facts.runtimes.all {
            members[runtime.name] = [runtime.isShim ? "runtimeType" : "path": .string(runtime.target)]
        }
        return JSONValue(sorted: members)
    }

    /// What is wrong with this swarm at a look, in Docker's words; null when nothing is.
    private func warnings() async -> JSONValue {
        let managers = await node.snapshot().nodes.sorted.filter { $0.spec.role == "manager" }
        let own: [String] = await nodeWarnings() + node.facts.limitWarnings
        guard managers.count == 2 else { return own.isEmpty ? .null : .strings(own) }
        let twoManagers: String =
            """
            WARNING: Running Swarm in a two-manager configuration. This configuration provides
                     no fault tolerance, and poses a high risk to lose control over the cluster.
                     Refer to https://docs.docker.com/engine/swarm/admin_guide/ to configure the
                     Swarm for fault-tolerance.
            """
        return .strings([twoManagers] + own)
    }

    private func swarmInfo(for principal: Principal) async -> JSONValue {
        let state = await node.localState()
        let store = await node.snapshot()
        var swarm: JSONValue = [
            "NodeID": .string(state.nodeID), "NodeAddr": .string(state.nodeAddress),
            "LocalNodeState": .string(state.state.rawValue), "ControlAvailable": .bool(state.isManager),
            "Error": .string(state.error), "RemoteManagers": .null,
        ]
        if state.state != .inactive {
            swarm["RemoteManagers"] = .array(
                state.remoteManagers.map { ["NodeID": .string($0.nodeID), "Addr": .string($0.address)] })
        }
        guard var cluster = store.cluster?.shown(to: principal) else { return swarm }
        // Their URLs and options may hold credentials.
        if !principal.hasHostAccess { cluster.spec.caConfig?.externalCAs = nil }
        swarm["Nodes"] = .integer(Int64(store.nodes.count))
        swarm["Managers"] = .integer(Int64(store.nodes.sorted.filter { $0.spec.role == "manager" }.count))
        swarm["Cluster"] = .value(cluster)
        return swarm
    }

    private func events(_ request: Request) async throws -> Response {
        let known: Set<String> = [
            "type", "event", "service", "node", "network", "container", "label", "scope", "image", "secret",
            "config", "volume", "daemon", "plugin",
        ]
        // Unlike its lists, Docker's events ignore a filter that they do not know.
        let asked = try QueryFilters.parse(request.value("filters") ?? "").filter { !$0.value.isEmpty }
        let filters = asked.filter { known.contains($0.key) }
        var headers: HTTPHeaders = ["Content-Type": "application/json"]
        if filters.count < asked.count {
            let names = known.sorted().joined(separator: ", ")
            headers.add(name: "X-Swarmd-Warning", value: "an unknown filter has no effect: use \(names)")
        }
        let (since, until) = (try time("since", of: request), try time("until", of: request))
        if let since, let until, since > until {
            let (from, to) = (request.value("since") ?? "", request.value("until") ?? "")
            throw SwarmError(.invalidArgument, "`since` time (\(from)) cannot be after `until` time (\(to))")
        }
        // As in Docker, an end without a beginning includes all past events.
        let stream = await node.events(since: since ?? until.map { _ in Timestamp.zero })
        let (lines, principal) = (eventLines, request.principal)
        let seesAll = principal.seesValues && !principal.isLimited
        let last = until ?? Timestamp(nanoseconds: .max)
        return Response(
            .ok, headers: headers,
            body: .stream { writer in
                @Sendable func follow() async throws {
                    for await news in stream {
                        // In one piece what is known in one.
                        var text = ByteBuffer()
                        let shown = seesAll ? news : await EventVisibility.events(news, for: principal, on: node)
                        for event in shown where EventFilter.matches(event, filters) && event.time <= last {
                            text.writeImmutableBuffer(try lines.line(event))
                        }
                        if text.readableBytes > 0 { try await writer.write(text) }
                        if let latest = news.last?.time, latest > last { return }
                    }
                }
                // Thousands of clients may follow, and every further task costs each of them kilobytes.
                guard let until else { return try await follow() }
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { try await follow() }
                    // The stream ends with the time asked for, whether or not anything happens after it; what was
                    // kept from before is written first, as it waits in the stream already.
                    group.addTask {
                        let rest = until - node.now()
                        try await Task.sleep(for: min(max(rest, .milliseconds(50)), Self.longestWait))
                    }
                    try await group.next()
                    group.cancelAll()
                }
            })
    }

    /// No client waits longer for an end that it names.
    private static let longestWait = Duration.seconds(365 * 24 * 3600)

    private func time(_ name: String, of request: Request) throws -> Timestamp? {
        guard let text = request.value(name), !text.isEmpty else { return nil }
        guard let time = ClientTime.parse(text, now: node.now()) else {
            throw SwarmError(.invalidArgument, "could not parse \(name) timestamp: \(text)")
        }
        return ClientTime.isUnset(time) ? nil : time
    }
}

/// The lines of the latest events: a thousand clients are told the same, which is put into words once.
private final class EventLines: Sendable {
    private static let keptMax = 16
    private let kept = Mutex<[(event: SwarmEvent, line: ByteBuffer)]>([])

    func line(_ event: SwarmEvent) throws -> ByteBuffer {
        if let known = kept.withLock({ $0.last { $0.event == event }?.line }) { return known }
        let line = try Self.encode(event)
        kept.withLock { kept in
            if kept.count == Self.keptMax { kept.removeFirst() }
            kept.append((event, line))
        }
        return line
    }

    private static func encode(_ event: SwarmEvent) throws -> ByteBuffer {
        var members: JSONValue = [
            "Type": .string(event.type), "Action": .string(event.action),
            "Actor": ["ID": .string(event.actorID), "Attributes": .labels(event.attributes)],
            "scope": .string(event.scope),
            "time": .integer(event.time.seconds), "timeNano": .integer(event.time.nanoseconds),
        ]
        // Clients of before 2016 read these.
        if event.type == "container" || event.type == "image" {
            members["status"] = .string(event.action)
            members["id"] = .string(event.actorID)
        }
        if event.type == "container" { members["from"] = .string(event.attributes["image"] ?? "") }
        return ByteBuffer(bytes: try OrderedJSON.encode(members) + [UInt8(ascii: "\n")])
    }
}
