import EngineHTTP
import LogDrivers
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension EngineRoutes {
    func addContainers(_ router: inout Router) {
        addExecs(&router)
        addContainerControl(&router)
        addStandalone(&router)
        addArchives(&router)
        addDiskUsage(&router)
        router.on(.GET, "/containers/json", access: .viewer, stacks: .filtered) { request in
            let filters = try request.filters([
                "id", "name", "label", "status", "network", "ancestor", "is-task", "health", "exited",
                "before", "since", "volume", "publish", "expose", "annotation",
                // Of containers on Windows: Docker, too, takes it here and heeds it not.
                "isolation",
            ])
            try Self.check(filters)
            let connections = try ConnectionFilters(filters)
            // What a task is connected to is not in its container's record; a worker knows it of those it was given.
            let known = await tasksKnown()
            let limit = request.value("limit").flatMap { Int($0) } ?? 0
            let all = request.flag("all") || filters["status"] != nil || filters["exited"] != nil || limit > 0
            let before = try await self.moment(filters["before"]?.first, request)
            let since = try await self.moment(filters["since"]?.first, request)
            let isTask = try QueryFilters.truth("is-task", in: filters)
            let states: [String]? = filters["status"] ?? (all ? nil : ["running", "paused", "restarting"])
            let containers = try await inState(states, local(to: request).containers())
            let ancestors = await AncestorFilter(filters["ancestor"] ?? [], in: node.images)
            let list = containers.filter { info -> Bool in
                if let before, info.createdAt >= before { return false }
                if let since, info.createdAt <= since { return false }
                let task = info.labels["com.docker.swarm.task.id"].flatMap(known)
                guard Self.passes(info, filters), connections.match(info, task) else { return false }
                return Lookup.matches(info.labels, filters["label"] ?? [])
                    && Lookup.hasPrefix(info.id, filters["id"] ?? [])
                    && (NamePattern.fits(info.name, filters["name"])
                        || NamePattern.fits("/" + info.name, filters["name"]))
                    && (filters["health"] ?? [info.health.rawValue]).contains(info.health.rawValue)
                    && (isTask == nil || isTask == (info.labels["com.docker.swarm.task.id"] != nil))
                    && (filters["ancestor"] == nil || ancestors.matches(image: info.image, id: info.imageID))
            }
            let newestFirst = list.sorted { $0.createdAt > $1.createdAt }
            let shown = limit > 0 ? Array(newestFirst.prefix(limit)) : newestFirst
            let documents = await documents(shown.shown(to: request.principal), sized: request.flag("size"))
            return try Self.json(documents.map(\.summary))
        }
        router.on(.GET, "/containers/{id}/json", access: .viewer, stacks: .filtered) { request in
            let info = try await findContainer(request)
            let directory = node.facts.dataDirectory
            let documents = await documents([info.shown(to: request.principal)], sized: request.flag("size"))
            return try Self.json(documents.map { $0.detail(dataDirectory: directory) }.first)
        }
        router.on(.GET, "/containers/{id}/logs", access: .logs, stacks: .filtered) { request in
            let info = try await findContainer(request)
            guard request.flag("stdout") || request.flag("stderr") else {
                throw SwarmError(.invalidArgument, "Bad parameters: you must choose at least one stream")
            }
            let options = try LogFormat.options(request, now: node.now(), ofContainer: true)
            let lines = try await node.runtime.logs(info.id, options)
            let origin = LogOrigin(info, hostname: node.facts.hostname)
            let format = LogFormat(request, attributes: (try? origin.details(info.request?.logOptions ?? [:])) ?? [:])
            // A terminal's output is not framed: clients print it as it is.
            let isTTY = info.request?.spec.tty == true
            return Response(
                .ok, headers: ExecFraming.headers(request, isTTY: isTTY),
                body: .stream { writer in
                    var batch = ByteBuffer()
                    var unfinished: Set<LogLine.Stream> = []
                    for try await line in lines {
                        var frame = format.frame(line, of: nil, continuesLine: unfinished.remove(line.stream) != nil)
                        if line.isContinued { unfinished.insert(line.stream) }
                        if isTTY { frame.moveReaderIndex(forwardBy: LogFormat.frameHeaderBytes) }
                        batch.writeImmutableBuffer(frame)
                        if line.isFollowedAtOnce && batch.readableBytes < Self.logBatchBytes { continue }
                        try await writer.write(batch)
                        batch = ByteBuffer()
                    }
                })
        }
    }

    /// Signals, pauses and the like, and what the kernel knows.
    private func addContainerControl(_ router: inout Router) {
        router.on(.GET, "/containers/{id}/top", access: .exec, stacks: .filtered) { request in
            let info = try await findStarted(request)
            let arguments = (request.value("ps_args") ?? "").split(whereSeparator: \.isWhitespace).map(String.init)
            let answer: JSONValue
            if arguments.isEmpty || arguments == ["-ef"] {
                answer = Self.top(try await node.runtime.processes(info.id))
            } else {
                // The node's own ps runs them as root, and some columns can smuggle in rows of other processes.
                if arguments.count > 1 || !Self.plainListings.contains(arguments[0]) {
                    try request.requireHostAccess(to: "pass these options to ps")
                }
                let list = try await node.runtime.processes(info.id, listedWith: arguments)
                answer = [
                    "Titles": .strings(list.titles), "Processes": .array(list.rows.map { row in .strings(row) }),
                ]
            }
            await tell("top", info)
            return try Self.json(answer)
        }
        router.on(.GET, "/containers/{id}/stats", access: .viewer, stacks: .filtered) { try await statistics($0) }
        router.on(.POST, "/containers/{id}/wait", access: .operator, stacks: .filtered) { try await wait($0) }
        for (word, isPause) in [("pause", true), ("unpause", false)] {
            router.on(.POST, "/containers/{id}/\(word)", access: .operator, stacks: .filtered) { request in
                let info = try await findStarted(request)
                if isPause {
                    try await node.runtime.pause(info.id)
                } else {
                    try await node.runtime.unpause(info.id)
                }
                await tell(word, info)
                return Response(.noContent)
            }
        }
        router.on(.POST, "/containers/{id}/stop", access: .operator, stacks: .filtered) { request in
            let info = try await findContainer(request)
            let isRestarting = await node.isRestarting(info)
            guard info.state == .running || info.state == .paused || isRestarting else {
                return Response(.notModified)
            }
            try await node.stopContainer(
                info.id, signal: Self.signal(request), gracePeriod: try Self.gracePeriod(request))
            return Response(.noContent)
        }
        // A task's container is only stopped: it is never started a second time, its service brings another one.
        router.on(.POST, "/containers/{id}/restart", access: .operator, stacks: .filtered) { request in
            let info = try await findContainer(request)
            try await node.restartContainer(
                info.id, signal: Self.signal(request), gracePeriod: try Self.gracePeriod(request))
            return Response(.noContent)
        }
        router.on(.POST, "/containers/{id}/kill", access: .operator, stacks: .filtered) { request in
            let name = request.capture("id")
            let signal = Self.signal(request) ?? "SIGKILL"
            do {
                try await node.killContainer(try await findContainer(request).id, signal: signal)
            } catch let error as SwarmError where error.code != .invalidArgument {
                throw SwarmError(error.code, "Cannot kill container: \(name): \(error.message)", cause: error.cause)
            }
            return Response(.noContent)
        }
        router.on(.DELETE, "/containers/{id}/{alias}", access: .operator) { request in
            let (name, alias) = (request.capture("id"), request.capture("alias"))
            guard request.flag("link") else { throw SwarmError(.notFound, "No such container: \(name)/\(alias)") }
            try await node.removeLink(try await findContainer(request).id, alias: alias)
            return Response(.noContent)
        }
        router.on(.DELETE, "/containers/{id}", access: .operator, stacks: .filtered) { request in
            let info = try await findContainer(request)
            guard !request.flag("link") else {
                throw SwarmError(.conflict, "Conflict, cannot remove the default link name of the container")
            }
            try await node.removeContainer(
                info.id, force: request.flag("force"), keepsVolumes: !request.flag("v"))
            return Response(.noContent)
        }
    }

    /// When the container of that name or identifier was made; nil for no name.
    private func moment(_ container: String?, _ request: Request) async throws -> Timestamp? {
        guard let container else { return nil }
        return try await local(to: request).container(container).createdAt
    }

    private static let plainListings: Set<String> = ["aux", "-aux", "auxww", "ax", "-e", "-eF", "-ely"]

    private static let states: Set<String> = [
        "created", "restarting", "running", "removing", "paused", "exited", "dead",
    ]
    private static let healths: Set<String> = ["none", "starting", "healthy", "unhealthy"]

    /// Refuses values that no container can have.
    private static func check(_ filters: [String: [String]]) throws(SwarmError) {
        for (key, known) in [("status", states), ("health", healths)] {
            if let strange = filters[key]?.sorted().first(where: { !known.contains($0) }) {
                throw SwarmError(.invalidArgument, "Invalid filter '\(key)=\(strange)'")
            }
        }
        if let strange = filters["exited"]?.sorted().first(where: { Int($0) == nil }) {
            throw SwarmError(.invalidArgument, "strconv.Atoi: parsing \(JSONString.quoted(strange)): invalid syntax")
        }
    }

    private static func passes(_ info: ContainerInfo, _ filters: [String: [String]]) -> Bool {
        if let codes = filters["exited"] {
            guard info.state == .exited, codes.contains(String(info.exitCode ?? 0)) else { return false }
        }
        if let volumes = filters["volume"] {
            let paths = volumes.filter { $0.hasPrefix("/") }.map(ContainerPath.normalized)
            let isMounted = info.mounts.contains { mount in
                volumes.contains(mount.name.isEmpty ? mount.source : mount.name) || paths.contains(mount.destination)
            }
            guard isMounted else { return false }
        }
        return Lookup.matches(info.request?.standalone?.host?.annotations, filters["annotation"] ?? [])
    }

    /// Those whose state is one of `states`; between two starts by its rule a container is restarting, and not exited.
    private func inState(_ states: [String]?, _ list: [ContainerInfo]) async -> [ContainerInfo] {
        guard let states else { return list }
        var result: [ContainerInfo] = []
        for info in list {
            let isUp = info.state == .running || info.state == .paused
            let isRestarting = isUp ? false : await node.isRestarting(info)
            if states.contains(isRestarting ? "restarting" : info.state.rawValue) { result.append(info) }
        }
        return result
    }

    /// What this node knows of tasks by itself: it lists its containers also when there is no leader to ask.
    private func tasksKnown() async -> (ObjectID) -> SwarmTask? {
        let store = await node.snapshot()
        let given = await node.assignedTasks()
        let own = Dictionary(given.map { ($0.id, $0) }, uniquingKeysWith: { $1 })
        // Managers do not know the addresses that nodes have given.
        let addressed = own.filter { _, task in
            (task.networksAttachments ?? []).contains { $0.network.spec.isConfiguredByNodes }
        }
        return { addressed[$0] ?? store.tasks[$0] ?? own[$0] }
    }

    /// - Parameter sized: with what they have written, which takes a walk through their files.
    func documents(_ list: [ContainerInfo], sized: Bool = false) async -> [ContainerDocuments] {
        let known = await tasksKnown()
        let local = await node.localNetworks()
        let images = sized ? (try? await node.images.images()) ?? [] : []
        var result: [ContainerDocuments] = []
        for info in list {
            let task = info.labels["com.docker.swarm.task.id"].flatMap(known)
            var documents = ContainerDocuments(info: info, task: task, now: node.now())
            documents.local = local
            if sized {
                // Removed meanwhile, or containerd is busy: its size is not known.
                let written = (try? await node.runtime.writtenBytes(info.id)) ?? 0
                documents.sizeBytes = (written, images.first { $0.id == info.imageID }?.sizeBytes ?? 0)
            }
            if info.request?.standalone != nil { documents.isRestarting = await node.isRestarting(info) }
            result.append(documents)
        }
        return result
    }

    /// The container that the path names, if the caller may see it.
    func findContainer(_ request: Request) async throws -> ContainerInfo {
        let info = try await local(to: request).container(request.capture("id"))
        // A team may examine its quarantined containers.
        let examines = request.method == .GET || request.method == .POST
            && ["exec", "resize", "wait"].contains(request.segments.last)
        if !examines { try await local(to: request).checkQuarantine(of: info) }
        return info
    }

    /// The same for a caller that will use the container's processes or files.
    func findToEnter(_ request: Request) async throws -> ContainerInfo {
        let info = try await local(to: request).container(request.capture("id"))
        try await HostAccess.check(entering: info, request, node.volumes)
        return info
    }

    /// For what needs a process: between two starts there is none, but there will be.
    func findStarted(_ request: Request) async throws -> ContainerInfo {
        let info = try await findContainer(request)
        guard await node.isRestarting(info) else { return info }
        throw SwarmError(.conflict, "Container \(info.id) is restarting, wait until the container is running")
    }

    private static func signal(_ request: Request) -> String? {
        request.value("signal").flatMap { $0.isEmpty ? nil : $0 }
    }

    static func gracePeriod(_ request: Request) throws(SwarmError) -> Duration? {
        guard let text = request.value("t"), !text.isEmpty else { return nil }
        guard let seconds = Int(text) else {
            throw SwarmError(.invalidArgument, "invalid timeout \"\(text)\": must be a number of seconds")
        }
        // Docker: a negative time is for ever.
        return .seconds(seconds < 0 ? Int(Int32.max) : min(seconds, Int(Int32.max)))
    }

    private static func top(_ processes: [ProcessInfo]) -> JSONValue {
        let rows = processes.map { process -> JSONValue in
            .strings([
                process.uid == 0 ? "root" : String(process.uid), String(process.pid), String(process.ppid),
                String(process.processorShare), process.startTime, process.tty, process.cpuTime,
                process.command,
            ])
        }
        return [
            "Titles": ["UID", "PID", "PPID", "C", "STIME", "TTY", "TIME", "CMD"], "Processes": .array(rows),
        ]
    }

    /// Log lines that are at hand together go out in writes of about this size.
    private static let logBatchBytes = 32 * 1024

    /// Between two readings; clients calculate shares from the difference.
    private static let readingInterval = Duration.seconds(1)

    private func statistics(_ request: Request) async throws -> Response {
        let info = try await findContainer(request)
        let runtime = node.runtime
        let streams = request.value("stream").map { _ in request.flag("stream") } ?? true
        guard streams else {
            let isOneShot = request.flag("one-shot") || info.state != .running
            let before = isOneShot ? nil : try await runtime.statistics(info.id)
            if !isOneShot { try await Task.sleep(for: Self.readingInterval) }
            let now = try await runtime.statistics(info.id)
            return try Self.json(ContainerStatisticsDocument(info: info, now: now, before: before).document)
        }
        let headers: HTTPHeaders = ["Content-Type": "application/json"]
        return Response(
            .ok, headers: headers,
            body: .stream { writer in
                var before: ContainerStatistics?
                while !Task.isCancelled {
                    guard let now = try? await runtime.statistics(info.id) else { return }
                    let document = ContainerStatisticsDocument(info: info, now: now, before: before).document
                    guard case .bytes(let line) = try Self.json(document).body else { return }
                    try await writer.write(line)
                    before = now
                    try await Task.sleep(for: Self.readingInterval)
                }
            })
    }

    private func wait(_ request: Request) async throws -> Response {
        let info = try await findContainer(request)
        let word = request.value("condition") ?? ""
        guard let condition = WaitCondition(rawValue: word.isEmpty ? "not-running" : word) else {
            throw SwarmError(.invalidArgument, "invalid condition: \"\(word)\"")
        }
        let runtime = node.runtime
        // The head goes out at once: clients start what they wait for only when they know that we listen.
        return Response(
            .ok, headers: ["Content-Type": "application/json"],
            body: .stream { writer in
                let code = try await runtime.wait(info.id, for: condition)
                var answer: JSONValue = ["StatusCode": .integer(Int64(code))]
                // Of one that is gone nobody knows any more, and whoever started it was told.
                let failure = (try? await runtime.inspect(info.id))?.request?.standalone?.startFailure ?? ""
                if !failure.isEmpty { answer["Error"] = ["Message": .string(failure)] }
                guard case .bytes(let line) = try Self.json(answer).body else { return }
                try await writer.write(line)
            })
    }
}
