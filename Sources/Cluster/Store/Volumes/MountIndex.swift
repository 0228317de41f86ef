import HashTreeCollections
import SwarmCore
package import SwarmModel

/// Finds the services' mounts that can have a volume's name, without reading their other mounts.
package struct MountIndex: Sendable {
    /// Who writes to a name.
    struct Writers: Sendable {
        private(set) var exist: Bool = false
        /// Whether a service with one slot for the name has the mount itself, and not for a sidecar.
        private(set) var haveOwnMount: Bool = false
        /// Up to two of the services with one slot for the name.
        private(set) var single: [ObjectID] = []

        fileprivate mutating func add(_ user: VolumeIndex.User) {
            guard user.mount.isWritable else { return }
            exist = true
            guard user.mount.hasOneSlot else { return }
            haveOwnMount = haveOwnMount || user.mount.sidecar == nil
            add(single: user.service)
        }

        fileprivate mutating func add(_ other: Writers) {
            (exist, haveOwnMount) = (exist || other.exist, haveOwnMount || other.haveOwnMount)
            for service in other.single { add(single: service) }
        }

        private mutating func add(single service: ObjectID) {
            if single.count < 2, single.first != service { single.append(service) }
        }
    }

    /// The mounts with the same ``VolumeMount/parts``.
    private struct Entry: Sendable {
        /// In the order of the services' IDs, and without a slot.
        var users: [VolumeIndex.User] = []
        var writers: Writers = Writers()
    }

    /// No directory, and so no volume, has a longer name.
    private static let maximumNameBytes: Int = 255
    private static let maximumSlotDigits: Int = 10

    private var mountsByService: TreeDictionary<ObjectID, [VolumeMount]> = [:]
    private var entries: TreeDictionary<[String], Entry> = [:]
    /// The parts of the names that have the slot once, and of those that repeat it, by the text before it.
    private var withOneSlot: TreeDictionary<String, TreeSet<[String]>> = [:]
    private var withRepeatedSlot: TreeDictionary<String, TreeSet<[String]>> = [:]

    package init() {}

    package init(_ mounts: [VolumeMount], of service: ObjectID) { replace(mountsOf: service, with: mounts) }

    var isEmpty: Bool { mountsByService.isEmpty }
    /// In no order.
    var services: [ObjectID] { Array(mountsByService.keys) }

    func mounts(of service: ObjectID) -> [VolumeMount] { mountsByService[service] ?? [] }

    /// In the order of the services' IDs.
    package func users(of name: String) -> [VolumeIndex.User] {
        let found: [Entry] = entries(matching: name)
        let all: [VolumeIndex.User] = found.count == 1 ? found[0].users : found.flatMap(\.users)
        guard found.count > 1 || all.first?.mount.isPerSlot == true else { return all }
        return all.map { Self.user($0, of: name) }.sorted { $0.service < $1.service }
    }

    /// The mounts of one service.
    func users(of name: String, in service: ObjectID) -> [VolumeIndex.User] {
        entries(matching: name).flatMap { $0.users[Self.range(of: service, in: $0.users)] }
            .map { Self.user($0, of: name) }
    }

    /// Stops at the first of the service's mounts that suits, however often the service mounts the volume.
    func firstUser(of name: String, in service: ObjectID, where suits: (VolumeMount) -> Bool) -> VolumeIndex.User? {
        for entry in entries(matching: name) {
            let own: ArraySlice<VolumeIndex.User> = entry.users[Self.range(of: service, in: entry.users)]
            if let user = own.first(where: { suits($0.mount) }) { return Self.user(user, of: name) }
        }
        return nil
    }

    func writers(of name: String) -> Writers {
        entries(matching: name).reduce(into: Writers()) { $0.add($1.writers) }
    }

    package mutating func replace(mountsOf service: ObjectID, with new: [VolumeMount]) {
        let old: [VolumeMount] = mounts(of: service)
        guard old != new else { return }
        mountsByService[service] = new.isEmpty ? nil : new
        var changed: [[String]: [VolumeMount]] = Dictionary(grouping: new, by: \.parts)
        for mount in old where changed[mount.parts] == nil { changed[mount.parts] = [] }
        for (parts, mounts) in changed {
            var entry: Entry = entries.removeValue(forKey: parts) ?? Entry()
            let former: Range<Int> = Self.range(of: service, in: entry.users)
            let own: [VolumeIndex.User] = mounts.map { VolumeIndex.User(service: service, mount: $0, slot: nil) }
            entry.users.replaceSubrange(former, with: own)
            if !former.isEmpty { entry.writers = Writers() }
            for user in former.isEmpty ? own : entry.users { entry.writers.add(user) }
            if !entry.users.isEmpty { entries[parts] = entry }
            if parts.count == 2 { Self.note(parts, isUsed: !entry.users.isEmpty, in: &withOneSlot) }
            if parts.count > 2 { Self.note(parts, isUsed: !entry.users.isEmpty, in: &withRepeatedSlot) }
        }
    }

    /// Tries each run of digits in the name as a slot.
    private func entries(matching name: String) -> [Entry] {
        var found: [Entry] = entries[[name]].map { [$0] } ?? []
        guard !withOneSlot.isEmpty || !withRepeatedSlot.isEmpty, name.utf8.count <= Self.maximumNameBytes else {
            return found
        }
        func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
        let bytes: [UInt8] = Array(name.utf8)
        for start in bytes.indices where isDigit(bytes[start]) {
            let head: String = String(decoding: bytes[..<start], as: UTF8.self)
            var candidates: [[String]] = withRepeatedSlot[head]?.sorted { $0.lexicographicallyPrecedes($1) } ?? []
            if withOneSlot[head] != nil {
                candidates += bytes[start...].prefix(Self.maximumSlotDigits).prefix(while: isDigit).indices.map {
                    [head, String(decoding: bytes[($0 + 1)...], as: UTF8.self)]
                }
            }
            found += candidates.compactMap { entries[$0] }.filter { $0.users[0].mount.matches(name) }
        }
        return found
    }

    private static func user(_ user: VolumeIndex.User, of name: String) -> VolumeIndex.User {
        VolumeIndex.User(service: user.service, mount: user.mount, slot: user.mount.slot(of: name))
    }

    /// Where the service's mounts are, or belong.
    private static func range(of service: ObjectID, in users: [VolumeIndex.User]) -> Range<Int> {
        let start = users.indices.partitionPoint { users[$0].service >= service }
        return start..<users.indices.partitionPoint { users[$0].service > service }
    }

    private static func note(_ parts: [String], isUsed: Bool, in table: inout TreeDictionary<String, TreeSet<[String]>>)
    {
        if isUsed { table[parts[0], default: []].insert(parts) } else { table[parts[0]]?.remove(parts) }
        if table[parts[0]]?.isEmpty == true { table[parts[0]] = nil }
    }
}
