import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// The nodes `a`, `b` and `c` all answer, and the service `shop_web` is about to mount `data`.
@Suite struct VolumeTwinTests {
    private var draft = StoreDraft(ObjectStore(), maximumActions: 1000)
    private var answers = NodeInventories()
    private var spec = ServiceSpec(name: "shop_web")
    private var mount = Mount(type: "volume", source: "data", target: "/data")
    private let first = VolumeCopy(id: "c1")

    init() {
        for id in ["a", "b", "c"] {
            setNode(id, state: "ready")
            answers.byNode[id] = VolumeInventory()
        }
        spec.labels = [StackLabel.namespace: "shop", StackLabel.image: "busybox"]
        spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1))
    }

    private mutating func setNode(_ id: ObjectID, state: String) {
        var node = Node(id: id, description: NodeDescription(hostname: "host-" + id), status: NodeStatus(state: state))
        node.description.featureLevel = .newest
        draft.put(.node(node))
    }

    private mutating func fill(on node: ObjectID) {
        answers.byNode[node]?.volumes = [.init(name: "data", copy: nil, stack: nil, isEmpty: false)]
    }

    private mutating func mountShare(on node: ObjectID) {
        answers.byNode[node]?.external = ["data"]
        answers.mounts[node] = ["data": true]
    }

    private var mountingSpec: ServiceSpec {
        var spec: ServiceSpec = spec
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        spec.taskTemplate.containerSpec?.mounts = [mount]
        return spec
    }

    private var discovery: VolumeDiscovery? {
        VolumeDiscovery(.createService(mountingSpec, registryAuth: nil), as: .daemon, in: draft.store)
    }

    private var commands: [VolumeCommand] { discovery.map { $0.commands(given: answers) }.map { $0 + $1 } ?? [] }

    private var refusal: String? {
        do throws(SwarmError) { try discovery?.external.requireVolumes(given: answers) } catch { return error.message }
        return nil
    }

    private func shared(on nodes: [ObjectID]) -> MountedVolume {
        MountedVolume(name: "data", stack: nil, nodes: nodes, isShared: nodes.isEmpty ? nil : true)
    }

    @Test mutating func `a container gets no empty or outdated twin, but may fill one for a lost node`() throws {
        var record = TrackedVolume(name: "data", stack: nil, copy: first, origin: nil)
        record.replaceCopy(with: first.successor(id: "c2"), origin: nil, on: draft.store.nodes["a"], hasData: true)
        draft.put(record)
        func refusal(on id: ObjectID = "b", _ local: VolumeInventory.Volume? = nil, fills: Bool = true) -> String? {
            var inventory = VolumeInventory()
            inventory.volumes = local.map { [$0] } ?? []
            let homes = draft.store.nodes[id].map { TwinCheck.homes(of: ["data"], beside: $0, in: draft.store) }
            return TwinCheck(inventory: inventory, homes: homes).refusal(of: "data", mayFill: fills)?.message
        }
        #expect(refusal()?.contains("on node host-a") == true && refusal(on: "a") == nil)
        #expect(refusal(.init(name: "data", copy: nil, stack: nil, isEmpty: true)) != nil)
        #expect(refusal(.init(name: "data", copy: first, stack: nil, isEmpty: false))?.contains("out of date") == true)
        #expect(refusal(.init(name: "data", copy: nil, stack: nil, isEmpty: false)) == nil)
        setNode("a", state: "down")
        #expect(refusal() == nil && refusal(fills: false) != nil)
        spec.mode = ServiceMode(global: .init())
        draft.put(.service(Service(id: "agent", spec: mountingSpec)))
        #expect(refusal(fills: false) == nil)
    }

    @Test func `without a manager only a moved volume is refused`() {
        var inventory = VolumeInventory()
        inventory.oldCopies = [.init(id: "0123456789ab", name: "data", setAsideAt: .zero, path: "/old")]
        #expect(TwinCheck(inventory: inventory, homes: nil).refusal(of: "data", mayFill: true) == nil)
        inventory.oldCopies[0].expiresAt = .zero
        #expect(TwinCheck(inventory: inventory, homes: nil).refusal(of: "data", mayFill: true) != nil)
        #expect(TwinCheck(inventory: inventory, homes: nil).refusal(of: "new", mayFill: true) == nil)
    }

    @Test mutating func `replicas, readers and constrained services find the only copy`() {
        let tracked: [VolumeCommand] = [.track(volume: "data", node: "b", stack: nil)]
        fill(on: "b")
        spec.mode.replicated?.replicas = 3
        #expect(commands == tracked)
        spec.taskTemplate.placement = Placement(maxReplicas: 1)
        #expect(commands.isEmpty)
        spec.mode.replicated?.replicas = 1
        spec.taskTemplate.placement = Placement(constraints: ["node.hostname==host-a"])
        #expect(commands == tracked)
        spec.taskTemplate.placement = nil
        mount.readOnly = true
        #expect(commands == tracked)
        fill(on: "c")
        #expect(commands.isEmpty)
    }

    @Test mutating func `the nodes of a volume with options follow the answers, and a silent one stays`() throws {
        mountShare(on: "c")
        fill(on: "a")
        #expect(commands == [.noteMounted(shared(on: ["c"]))])
        draft.note(shared(on: ["c"]), id: "n")
        #expect(commands.isEmpty)
        mountShare(on: "b")
        answers.byNode["c"] = nil
        answers.mounts["c"] = nil
        let record: TrackedVolume = try #require(draft.store.volumes["data"])
        #expect(commands == [.noteMounted(shared(on: ["b", "c"]))])
        #expect(MountSearch(store: draft.store, answers: answers).widening(record) == shared(on: ["b", "c"]))
        answers.mounts = [:]
        for id in ["b", "c"] { answers.byNode[id] = VolumeInventory() }
        #expect(commands == [.noteMounted(shared(on: [])), .track(volume: "data", node: "a", stack: nil)])
    }

    @Test mutating func `a service that runs on plain copies too is not limited`() {
        mountShare(on: "c")
        draft.put(.service(Service(id: "old", spec: mountingSpec)))
        draft.put(.task(SwarmTask(id: "t", serviceID: "old", slot: 1, nodeID: "a", status: .init(state: .running))))
        #expect(commands.isEmpty)
    }

    @Test mutating func `only an external volume that no node has is refused`() {
        #expect(refusal == nil)
        mount.volumeOptions = VolumeOptions(labels: [StackLabel.namespace: "shop"])
        #expect(refusal == nil)
        mount.volumeOptions = VolumeOptions()
        #expect(refusal?.contains("no node has it") == true)
        answers.mounts["b"] = ["data": true]
        #expect(refusal == nil)
        answers.mounts = [:]
        answers.byNode["c"] = nil
        #expect(refusal?.contains("host-c did not answer") == true)
        draft.put(.service(Service(id: "old", spec: mountingSpec)))
        #expect(refusal == nil)
    }
}
