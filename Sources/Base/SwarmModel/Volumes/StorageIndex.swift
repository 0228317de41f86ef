/// Finds the storage that overlaps a given place, without comparing it with all the others.
package struct StorageIndex<Value> {
    private struct Step: Hashable {
        let parent: Int
        let name: Substring
    }

    private struct Directory {
        var own: [Value] = []
        /// Those of the directories inside it.
        var below: [Value] = []
    }

    /// The first is the root, which holds one directory for each kind of storage.
    private var directories: [Directory] = [Directory()]
    private var children: [Step: Int] = [:]

    package init() {}

    package mutating func insert(_ value: Value, at storage: WritableStorage) {
        var position: Int = 0
        for name in Self.path(of: storage) {
            directories[position].below.append(value)
            let step: Step = Step(parent: position, name: name)
            position = children[step] ?? directories.count
            guard position == directories.count else { continue }
            children[step] = position
            directories.append(Directory())
        }
        directories[position].own.append(value)
    }

    /// The values whose storage is, contains or lies in `storage`. Outer directories come first.
    package func values(overlapping storage: WritableStorage, ofSameService isSameService: Bool = false)
        -> FlattenSequence<[[Value]]>
    {
        var (position, found): (Int, [[Value]]) = (0, [])
        guard storage.kind != .persistedFile || isSameService else { return found.joined() }
        for name in Self.path(of: storage) {
            guard let next = children[Step(parent: position, name: name)] else { return found.joined() }
            position = next
            found.append(directories[position].own)
        }
        return (found + [directories[position].below]).joined()
    }

    package func overlaps(_ storage: WritableStorage, ofSameService isSameService: Bool = false) -> Bool {
        !values(overlapping: storage, ofSameService: isSameService).isEmpty
    }

    private static func path(of storage: WritableStorage) -> [Substring] {
        [Substring(storage.kind.rawValue)] + storage.components
    }
}

extension StorageIndex where Value == WritableStorage {
    package init(_ all: [WritableStorage]) {
        self.init()
        for storage in all { insert(storage, at: storage) }
    }
}
