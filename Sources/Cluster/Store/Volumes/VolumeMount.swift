import GoTemplate
import SwarmCore
package import SwarmModel

/// A service's mount of a named volume whose name is the same on every node.
package struct VolumeMount: Sendable, Equatable {
    /// Stands for the slot while a name's template is expanded. No volume's name has it.
    private static let slotMark: String = "#"

    /// The name, cut where the slot's number goes.
    private(set) var parts: [String]
    /// In the container.
    package let path: String
    package let isWritable: Bool
    /// Whether the tasks that use a name run on the node with its data, as one slot or as replicas that stay together.
    package private(set) var hasOneSlot: Bool
    package let labels: [String: String]
    /// As far as the spec shows.
    package let isLocal: Bool
    let isOneOff: Bool
    /// The sidecar that has the mount, if the service only holds the volume's claim for it.
    package private(set) var sidecar: ObjectID?
    /// The name in the spec, if each member of a cluster has a copy of that volume under a name of its own.
    package private(set) var namedVolume: String?

    package var isPerSlot: Bool { parts.count > 1 }

    package func name(inSlot slot: Int) -> String { parts.joined(separator: String(slot)) }

    /// The slot that uses this name; nil unless the name is per slot, and one of this mount's.
    package func slot(of name: String) -> Int? {
        let spare: Int = name.utf8.count - parts.reduce(0) { $0 + $1.utf8.count }
        guard isPerSlot, spare > 0 else { return nil }
        let slot: Int? = Int(name.dropFirst(parts[0].count).prefix(spare / (parts.count - 1)))
        return slot.flatMap { self.name(inSlot: $0) == name ? $0 : nil }
    }

    package func matches(_ name: String) -> Bool { isPerSlot ? slot(of: name) != nil : parts[0] == name }

    /// The mounts of a version of the service, by default the present one.
    ///
    /// A mount with driver options is left out, because its data lies elsewhere. So is a name that depends on the node,
    /// unless `node` is given.
    package static func all(of service: Service, in template: TaskSpec? = nil, on node: Node? = nil) -> [VolumeMount] {
        let all: [VolumeMount] = mounts(of: service, in: template ?? service.spec.taskTemplate, on: node) { mount in
            mount.isLocalVolume && (mount.volumeOptions?.driverConfig?.options?.isEmpty != false || node != nil)
        }
        return service.volumeSharing == .never ? all.map(\.forMember) : all
    }

    /// Whether the members of a cluster would each need a copy of their own.
    var holdsMemberData: Bool { isWritable && !isPerSlot && VolumeSharing.isForOneMember(path) }

    private var forMember: VolumeMount {
        guard holdsMemberData else { return self }
        var mount: VolumeMount = self
        mount.parts = [SlotMount.prefix(ofCopiesOf: parts[0]), ""]
        mount.hasOneSlot = true
        mount.namedVolume = parts[0]
        return mount
    }

    /// The mount of a volume that is one slot's own.
    init(_ name: String, of slot: SlotMount) {
        parts = [name]
        path = slot.path
        isWritable = true
        hasOneSlot = slot.slot != SlotMount.onEachNode
        labels = [:]
        isLocal = true
        isOneOff = false
    }

    /// The service's writable mounts of named volumes, wherever their data lies.
    package static func written(by service: Service) -> [VolumeMount] {
        mounts(of: service, in: service.spec.taskTemplate, on: nil) { WritableStorage($0)?.kind == .volume }
    }

    /// The same for a task, whose service may have changed or gone.
    static func written(by task: SwarmTask) -> [VolumeMount] {
        guard task.spec.containerSpec?.mounts?.isEmpty == false else { return [] }
        let spec = ServiceSpec(name: task.serviceName ?? "", labels: task.serviceLabels, taskTemplate: task.spec)
        return written(by: Service(id: task.serviceID ?? "", spec: spec))
    }

    /// A sidecar's mount as its partner holds it; nil if several of the partner's slots would use one name.
    func held(by partner: Service, for id: ObjectID) -> VolumeMount? {
        guard Self.hasOneSlot(partner, isPerSlot: isPerSlot) else { return nil }
        var mount: VolumeMount = self
        mount.hasOneSlot = true
        mount.sidecar = id
        return mount
    }

    private static func mounts(
        of service: Service, in template: TaskSpec, on node: Node?, where isWanted: (Mount) -> Bool
    ) -> [VolumeMount] {
        let wanted: [Mount] = template.containerSpec?.mounts?.filter(isWanted) ?? []
        let needsLabels: Bool = wanted.contains { hasTemplate($0.source ?? "") }
        let labels: TemplateValue = .map((needsLabels ? service.spec.labels ?? [:] : [:]).mapValues { .string($0) })
        return wanted.compactMap { mount in
            parts(of: mount.source ?? "", service, labels, node).map { VolumeMount(mount, parts: $0, of: service) }
        }
    }

    private static func hasTemplate(_ source: String) -> Bool { source.utf8.contains(UInt8(ascii: "{")) }

    private init(_ mount: Mount, parts: [String], of service: Service) {
        self.parts = parts
        path = mount.mountPoint
        isWritable = mount.readOnly != true
        hasOneSlot = Self.hasOneSlot(service, isPerSlot: parts.count > 1)
        labels = mount.volumeOptions?.labels ?? [:]
        isLocal = mount.isLocalVolume
        isOneOff = service.spec.isOneOff
    }

    /// A one-off command goes to the data, and a sidecar to its partner. Neither must make data move.
    private static func hasOneSlot(_ service: Service, isPerSlot: Bool) -> Bool {
        let spec: ServiceSpec = service.spec
        guard !spec.isOneOff, !spec.isSidecar, !spec.isGlobal else { return false }
        return isPerSlot || service.volumeSharing == .together || spec.settingForSeveralTasks == nil
    }

    private static func parts(of source: String, _ service: Service, _ labels: TemplateValue, _ node: Node?)
        -> [String]?
    {
        guard hasTemplate(source) else { return [source] }
        guard let template = try? Template(parsing: source, missingKey: .error) else { return nil }
        func expanded(slot: String) -> String? {
            var values: [String: TemplateValue] = [
                "Service": .map(["ID": .string(service.id), "Name": .string(service.spec.name), "Labels": labels]),
                "Task": .map(["Slot": .string(slot)]),
            ]
            if let node { values["Node"] = .map(["ID": .string(node.id), "Hostname": .string(node.displayName)]) }
            return try? template.render(.map(values))
        }
        guard let marked = expanded(slot: slotMark) else { return nil }
        let parts: [String] = marked.split(separator: slotMark, omittingEmptySubsequences: false).map(String.init)
        // A template may do more with the slot than print it.
        return ["1", "2", "10"].allSatisfy { expanded(slot: $0) == parts.joined(separator: $0) } ? parts : nil
    }
}
