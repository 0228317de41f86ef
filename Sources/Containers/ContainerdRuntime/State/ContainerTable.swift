import SwarmCore

/// The entries of this node's containers. An unknown identifier reads as an absent entry.
///
/// An entry is dropped as soon as it is absent and no call is working on it, so nothing outlives a removal.
struct ContainerTable: Sendable {
    private(set) var entries: [String: ContainerEntry] = [:]
    /// An index, so that an exit or an exec's end does not scan all containers.
    private(set) var withEndedTask: Set<String> = []

    subscript(id: String) -> ContainerEntry {
        get { entries[id] ?? ContainerEntry() }
        set {
            entries[id] = newValue.isVacant ? nil : newValue
            if newValue.endedTask == nil { withEndedTask.remove(id) } else { withEndedTask.insert(id) }
        }
    }

    /// Throws Docker's error if the container has no record.
    func record(of id: String) throws(SwarmError) -> ContainerRecord {
        guard let record = entries[id]?.record else { throw .noSuchContainer(id) }
        return record
    }

    /// Sorted.
    func identifiers(where isIncluded: (ContainerEntry) -> Bool) -> [String] {
        entries.compactMap { isIncluded($1) ? $0 : nil }.sorted()
    }

    /// Includes containers that are being created: unmounting under one would send its writes to the local disk.
    func volumes(besidesThoseOf id: String) -> Set<String> {
        Set(entries.flatMap { $0 == id ? [] : $1.volumeNames })
    }
}

extension SwarmError {
    static func noSuchContainer(_ id: String) -> SwarmError { SwarmError(.notFound, "No such container: \(id)") }
    static func notRunning(_ id: String) -> SwarmError { SwarmError(.conflict, "Container \(id) is not running") }
}
