import APITypes
import EngineHTTP
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// Nodes `a` and `b` with the host names `host-a` and `host-b`, and the service `shop_db`, which mounts `shop_data`.
@Suite struct VolumeAPITests {
    private static let name: String = "shop_data"
    private static let limited = Principal(.daemon, role: .operator, stacks: ["shop"])
    private static let stranger = Principal(.daemon, role: .operator, stacks: ["blog"])

    private var draft = StoreDraft(ObjectStore(), maximumActions: 1000)
    private var answers = NodeInventories()
    private var record = TrackedVolume(name: name, stack: "shop", copy: VolumeCopy(id: "c1"), origin: nil)
    private var saved = VolumeScope.SavedData(source: .init(volume: name, target: "t", snapshot: "s"), stack: "shop")

    init() {
        for id in ["a", "b"] { addNode(id, "host-" + id) }
        draft.put(.service(Service(id: "db", spec: Self.spec("shop_db"))))
        (record.node, record.hostname, record.hasData) = ("a", "host-a", true)
    }

    private static func spec(
        _ service: String, stack: String = "shop", volume: String = name, replicas: UInt64 = 1
    ) -> ServiceSpec {
        var spec = ServiceSpec(name: service)
        var container = ContainerSpec(image: "busybox")
        container.mounts = [Mount(type: "volume", source: volume, target: "/data")]
        (spec.labels, spec.taskTemplate) = ([StackLabel.namespace: stack], TaskSpec(containerSpec: container))
        spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: replicas))
        return spec
    }

    private mutating func addNode(_ id: ObjectID, _ hostname: String, state: String = "ready") {
        var node = Node(id: id, description: NodeDescription(hostname: hostname), status: NodeStatus(state: state))
        node.description.featureLevel = .newest
        draft.put(.node(node))
    }

    private mutating func hold(_ name: String = name, on node: ObjectID, stack: String? = "shop", bytes: Int64 = 5) {
        var volume = VolumeInventory.Volume(name: name, copy: nil, stack: stack, isEmpty: bytes == 0)
        volume.bytes = bytes
        answers.byNode[node, default: VolumeInventory()].volumes.append(volume)
    }

    private mutating func holdOldCopy(on node: ObjectID) {
        var copy = VolumeInventory.OldCopy(id: "0123456789ab", name: Self.name, setAsideAt: .zero, path: "/old")
        copy.stack = "shop"
        answers.byNode[node, default: VolumeInventory()].oldCopies.append(copy)
    }

    private func scope(_ principal: Principal = .daemon) -> VolumeScope { VolumeScope(principal, draft.store) }
    private func list(_ principal: Principal = .daemon) -> VolumeStatusList {
        VolumeStatusJoin(scope(principal), answers).list()
    }

    private func refusal(_ body: () throws -> some Any) -> SwarmError.Code? {
        do { _ = try body() } catch { return (error as? SwarmError)?.code }
        return nil
    }

    @Test mutating func `the status joins the record with what the nodes have`() throws {
        draft.put(record)
        let task = SwarmTask(id: "t", serviceID: "db", slot: 1, nodeID: "a", status: TaskStatus(state: .running))
        draft.put(.task(task))
        hold(on: "a", bytes: 7)
        hold(on: "b")
        holdOldCopy(on: "b")
        let status: VolumeStatus = try #require(list().volumes.first)
        #expect(status.state == .ok && status.node == "host-a" && status.size == 7 && status.generation == 1)
        #expect(status.users.map(\.name) == ["shop_db"] && status.users.allSatisfy(\.isRunning))
        #expect(status.otherCopies.map(\.node) == ["host-b"] && status.oldCopies.map(\.id) == ["0123456789ab"])
        answers = NodeInventories(silent: ["a"])
        #expect(list().silentNodes == ["host-a"] && list().volumes.map(\.state) == [.ok])
    }

    @Test mutating func `the state follows the record, the node and the services`() {
        #expect(list().volumes.map(\.state) == [.untracked])
        record.isMissing = true
        draft.put(record)
        #expect(list().volumes.map(\.state) == [.missing])
        draft.remove(.node, "a")
        #expect(list().volumes.map(\.state) == [.lost] && list().volumes.first?.node == "host-a")
        (record.node, record.isMissing) = ("b", false)
        draft.put(record)
        draft.put(.service(Service(id: "db", spec: Self.spec("shop_db", replicas: 2))))
        #expect(list().volumes.map(\.state) == [.perNode])
        draft.remove(.service, "db")
        #expect(list().volumes.map(\.state) == [.unused])
    }

    @Test mutating func `a limited caller sees nothing of other stacks, even in a shared move`() throws {
        draft.put(record)
        #expect(list(Self.stranger).volumes.isEmpty)
        #expect(refusal { try scope(Self.stranger).record(Self.name) } == .notFound)
        draft.put(.service(Service(id: "other", spec: Self.spec("blog_reader", stack: "blog"))))
        let items = [Self.name, "blog_data"].map { VolumeOperation.Item(name: $0, source: "a", copy: nil) }
        var move = VolumeOperation(id: "op", .move, volumes: items, node: "b", cause: "blog_reader", startedAt: .zero)
        move.runningServices = ["db", "other"]
        draft.put(move)
        answers.byNode["b", default: VolumeInventory()].progress["op"] = VolumeProgress("copying", bytes: 3)
        let status: VolumeStatus = try #require(list(Self.limited).volumes.first)
        #expect(status.state == .moving && status.operation?.progress?.bytes == 3)
        #expect(status.operation?.interrupted.map(\.name) == ["shop_db"])
        #expect(!"\(list(Self.limited))".contains("blog"))
    }

    @Test(arguments: [nil, "status 1"]) mutating func `a viewer reads no command's output`(bare: String?) {
        var backup = BackupResult(startedAt: .zero, endedAt: .zero, target: "t", mode: .command)
        var verification = VerificationResult(time: .zero, target: "t", snapshot: "s")
        (backup.error, backup.errorWithoutOutput) = ("status 1: hunter2", bare)
        (verification.error, verification.errorWithoutOutput) = ("status 1: hunter2", "status 1")
        record.add(backup)
        record.add(verification)
        draft.put(record)
        let seen = list(Principal(.daemon, role: .viewer))
        #expect(!"\(seen)".contains("hunter2") && seen.volumes.first?.failedBackup?.error != nil)
        #expect(list().volumes.first?.failedBackup?.error == backup.error)
    }

    @Test mutating func `a host name means the node that is ready`() throws {
        addNode("old", "host-a", state: "down")
        #expect(try scope().node("host-a") == "a")
        #expect(try scope().node("ol") == "old")
        addNode("twin", "host-a")
        #expect(refusal { try scope().node("host-a") } == .invalidArgument)
        #expect(refusal { try scope().node("nowhere") } == .notFound)
    }

    @Test mutating func `a volume without a record is tracked if one node has its data`() throws {
        #expect(refusal { try scope().track(Self.name, given: answers) } == .notFound)
        hold(on: "a", bytes: 0)
        hold(on: "b", stack: nil)
        #expect(try scope().track(Self.name, given: answers) == .track(volume: Self.name, node: "b", stack: "shop"))
        #expect(refusal { try scope(Self.stranger).track(Self.name, given: answers) } == .notFound)
        hold(on: "c")
        #expect(refusal { try scope().track(Self.name, given: answers) } == .conflict)
        answers.silent = ["d"]
        #expect(refusal { try scope().track(Self.name, given: answers) } == .unavailable)
    }

    @Test mutating func `only a node that has the volume can be adopted`() throws {
        #expect(refusal { try scope().adopt(Self.name, on: "b", given: answers) } == .notFound)
        hold(on: "b")
        let command: VolumeCommand = try scope().adopt(Self.name, on: "b", given: answers)
        #expect(command == .adopt(volume: Self.name, node: "b", stack: "shop"))
    }

    @Test mutating func `a restore prefers the node that has the volume, and never takes a name in use`() throws {
        hold(on: "b")
        hold("shop_new", on: "b")
        let inPlace: VolumeCommand = try scope().restore(saved, as: nil, on: nil, given: answers)
        #expect(inPlace == .restore(volume: Self.name, from: saved.source, node: "b", stack: "shop"))
        #expect(refusal { try scope().restore(saved, as: "shop_new", on: nil, given: answers) } == .conflict)
        #expect(refusal { try scope().restore(saved, as: "shop_new", on: "a", given: answers) } == nil)
        saved.isDump = true
        #expect(refusal { try scope().restore(saved, as: nil, on: nil, given: answers) } == .failedPrecondition)
        #expect(refusal { try scope().restore(saved, as: "dump", on: nil, given: answers) } == nil)
    }

    @Test mutating func `a restore needs the stacks of the saved data and of the destination`() throws {
        let (own, other) = (scope(Self.limited), scope(Self.stranger))
        #expect(refusal { try own.restore(saved, as: "shop_new", on: nil, given: answers) } == nil)
        #expect(refusal { try own.restore(saved, as: "blog_new", on: nil, given: answers) } == .permissionDenied)
        #expect(refusal { try other.restore(saved, as: "blog_new", on: nil, given: answers) } == .notFound)
        holdOldCopy(on: "b")
        #expect(refusal { try other.oldCopy("0123456789ab", of: Self.name, given: answers) } == .notFound)
        let copy: VolumeScope.SavedData = try own.oldCopy("0123456789ab", of: Self.name, given: answers)
        #expect(copy.node == "b")
        #expect(refusal { try own.restore(copy, as: nil, on: "a", given: answers) } == .invalidArgument)
    }

    @Test mutating func `a new service finds data on the one node that it may use`() throws {
        var spec: ServiceSpec = Self.spec("shop_kv", volume: "shop_kv{{.Task.Slot}}", replicas: 500)
        func discovery() -> VolumeDiscovery? {
            VolumeDiscovery(.createService(spec, registryAuth: nil), as: Self.limited, in: draft.store)
        }
        hold("shop_kv1", on: "a", stack: nil)
        hold("shop_kv1", on: "b", stack: nil)
        hold("shop_kv2", on: "a", bytes: 0)
        #expect(discovery()?.names.count == VolumeDiscovery.maximumSlots)
        #expect(
            discovery()?.commands(given: answers).plain == [
                .noteCandidates(volume: "shop_kv1", nodes: ["a", "b"], stack: "shop")
            ])
        spec.taskTemplate.placement = Placement(constraints: ["node.hostname==host-b"])
        #expect(discovery()?.commands(given: answers).plain == [.track(volume: "shop_kv1", node: "b", stack: "shop")])
        draft.put(record)
        spec = Self.spec("shop_db")
        #expect(discovery() == nil)
    }

    @Test(arguments: [
        ("/swarmd/volumes/v/restore", #"{"as":"new"}"#, "unknown field"),
        ("/swarmd/volumes/v/restore", #"{"As":""}"#, "As is empty"),
        ("/swarmd/volumes/v/move", "[1]", "JSON object"), ("/swarmd/volumes/-v/cancel", "", "invalid volume name"),
        ("/swarmd/volume-settings", #"{"OnLoss":"never"}"#, "use wait or start-empty"),
    ])
    func `bad input is refused with its reason`(path: String, body: String, reason: String) async throws {
        try await DaemonRouter.with { api, _ in
            let (chunks, continuation) = AsyncStream<ByteBuffer>.makeStream()
            continuation.yield(ByteBuffer(string: body))
            continuation.finish()
            let head = HTTPRequestHead(version: .http1_1, method: .POST, uri: path)
            let response = await APIServer.router(api) { _, _ in .daemon }.respond(
                to: head, body: RequestBody { await chunks.first { _ in true } }, from: .daemon)
            var text: String = ""
            if case .bytes(let bytes) = response.body { text = String(buffer: bytes) }
            #expect(response.status == .badRequest && text.contains(reason), "\(text)")
        }
    }
}
