package import APITypes
import FoundationEssentials
import SwarmClient
package import SwarmCore
package import SwarmModel

/// The objects of a swarm, decoded from the API's responses.
package struct SwarmInventory: Sendable {
    package struct Network: Sendable {
        package var id: String
        package var spec: NetworkSpec

        /// Whether a user created it for the whole swarm.
        var isUserDefined: Bool {
            spec.scope == "swarm" && spec.ingress != true && !Self.predefined.contains(spec.name)
        }
        var subnets: [IPv4Subnet] { (spec.ipamOptions?.configs ?? []).compactMap { IPv4Subnet($0.subnet ?? "") } }

        static let predefined: Set = ["host", "bridge", "none"]
    }

    /// The version of the file that `migrate --save` writes.
    static let format = 1

    package var cluster: Cluster?
    package var nodes: [Node] = []
    package var networks: [Network] = []
    package var configs: [Config] = []
    package var secrets: [Secret] = []
    package var services: [Service] = []
    /// The tasks that are meant to run.
    package var tasks: [SwarmTask] = []
    package var logDrivers: [String] = []
    /// The driver and options of each volume on the queried node.
    package var volumes: [String: Driver] = [:]
    /// What all nodes have under each name. Only a target tells that.
    package var volumeStatus: [String: VolumeStatus] = [:]
    /// The names of the running containers on the queried node that belong to no service.
    package var standaloneContainers: [String] = []
    /// By service name, the fields that are set but that swarmd's specification does not have.
    package var unknownFields: [String: [String]] = [:]

    package init() {}

    var hasEncryptedIngress: Bool { networks.contains { $0.spec.ingress == true && $0.spec.isEncrypted } }

    /// Decodes what `InventoryReader` returns.
    package init(document: JSONValue) throws(SwarmError) {
        guard document["Format"] == .integer(Self.format) else {
            throw SwarmError(.invalidArgument, "it was not written by this version's `swarmctl migrate --save`")
        }
        func decode<Value: Decodable>(_ key: String) throws(SwarmError) -> Value {
            do {
                return try JSONDecoder().decode(Value.self, from: Data((document[key] ?? .null).compact.utf8))
            } catch {
                throw SwarmError(.invalidArgument, "its \(key) cannot be decoded", cause: "\(error)")
            }
        }
        cluster = try decode("Swarm")
        (nodes, configs, secrets) = (try decode("Nodes"), try decode("Configs"), try decode("Secrets"))
        (services, tasks) = (try decode("Services"), try decode("Tasks"))
        let summaries: [NetworkSummary] = try decode("Networks")
        networks = zip(summaries, document["Networks"]?.elements ?? []).map { summary, raw in
            var spec = summary.network.spec
            if let source = raw["ConfigFrom"]?["Network"]?.text, !source.isEmpty {
                spec.configFrom = ConfigReferenceNetwork(network: source)
            }
            let options = (raw["IPAM"]?["Options"]?.members ?? []).map { ($0.key, $0.value.text ?? "") }
            spec.ipamOptions?.driver?.options = Dictionary(options) { first, _ in first }
            return Network(id: summary.id, spec: spec)
        }
        logDrivers = document["LogDrivers"]?.elements.compactMap(\.text) ?? []
        for volume in document["Volumes"]?.elements ?? [] {
            let options = (volume["Options"]?.members ?? []).map { ($0.key, $0.value.text ?? "") }
            volumes[volume["Name"]?.text ?? ""] = Driver(
                name: volume["Driver"]?.text, options: Dictionary(options) { first, _ in first })
        }
        standaloneContainers = document["StandaloneContainers"]?.elements.compactMap(\.text) ?? []
        for (service, raw) in zip(services, document["Services"]?.elements ?? []) {
            let fields = JSONDifference.paths(raw["Spec"] ?? .null, try JSONValue(encoding: service.spec))
            if !fields.isEmpty { unknownFields[service.spec.name] = fields }
        }
    }

    func network(named name: String) -> Network? { networks.first { $0.spec.name == name } }
    func config(named name: String) -> Config? { configs.first { $0.spec.name == name } }
    func secret(named name: String) -> Secret? { secrets.first { $0.spec.name == name } }
    func service(named name: String) -> Service? { services.first { $0.spec.name == name } }
    func tasks(of service: Service) -> [SwarmTask] { tasks.filter { $0.serviceID == service.id } }
    func node(of task: SwarmTask) -> Node? { nodes.first { $0.id == task.nodeID } }

    /// A service's mounts. Those that only name a volume get the driver and options that the volume has.
    func mounts(of service: Service) -> [Mount] {
        (service.spec.taskTemplate.containerSpec?.mounts ?? []).map { original in
            var mount = original
            let asked = mount.volumeOptions?.driverConfig
            if mount.type == "volume", ["", "local"].contains(asked?.name ?? ""), asked?.options?.isEmpty != false,
                let driver = volumes[mount.source ?? ""]
            {
                mount.volumeOptions = VolumeOptions(driverConfig: driver)
            }
            return mount
        }
    }
}

/// Compares two specifications as JSON.
enum JSONDifference {
    /// The paths of the fields that differ. An absent field equals an empty or zero one, as it does in Go.
    static func paths(_ left: JSONValue, _ right: JSONValue, at path: String = "") -> [String] {
        // A service's mode is the key of an object that may be empty.
        if path == "Mode", left.members.map(\.key) != right.members.map(\.key) { return [path] }
        if left == right || isZero(left) && isZero(right) { return [] }
        switch (left, right) {
        case (.object, .object):
            return Set((left.members + right.members).map(\.key)).sorted().flatMap { key in
                paths(left[key] ?? .null, right[key] ?? .null, at: path.isEmpty ? key : "\(path).\(key)")
            }
        case (.array(let first), .array(let second)) where first.count == second.count:
            return first.indices.flatMap { paths(first[$0], second[$0], at: "\(path)[\($0)]") }
        case (.number(let first), .number(let second)) where Double(first) == Double(second): return []
        default: return [path]
        }
    }

    private static func isZero(_ value: JSONValue) -> Bool {
        switch value {
        case .null: true
        case .bool(let flag): !flag
        case .number(let text): Double(text) == 0
        case .string(let text): text.isEmpty
        case .array(let elements): elements.isEmpty
        case .object(let members): members.allSatisfy { isZero($0.value) }
        }
    }
}
