import Ports
import Store
import SwarmCore
import SwarmModel

/// Knows every acknowledged write to a tracked volume, and checks that none is lost.
struct VolumeDataCheck {
    private struct Key: Hashable {
        let name: String
        let copy: String
    }

    /// What each copy must hold.
    private var history: [Key: [Int]] = [:]
    /// The copy that a move has read.
    private var sources: [Key: Key] = [:]
    private var writers: [Key: Set<ObjectID>] = [:]
    private var writes: Int = 0
    /// The mount at which each first write of a directory was made.
    private var origins: [Int: MountFinding] = [:]
    /// The tasks of nodes that were silent. Only fencing could stop them.
    private var unfenced: Set<ObjectID> = []
    /// A snapshot's ID is its position.
    private(set) var snapshots: [(name: String, data: [Int])] = []

    private func expected(_ key: Key) -> [Int]? { history[key] ?? sources[key].flatMap(expected) }

    mutating func noteSilentNodes(in store: ObjectStore) {
        store.tasks.forEach { task in
            if let node = task.nodeID, store.nodes[node]?.status.state != "ready" { unfenced.insert(task.id) }
        }
    }

    mutating func noteMove(of item: VolumeOperation.Item, by operation: ObjectID) {
        sources[Key(name: item.name, copy: operation)] = Key(name: item.name, copy: item.copy?.id ?? "")
    }

    mutating func save(_ data: [Int], of name: String) -> String {
        snapshots.append((name, data))
        return String(snapshots.count - 1)
    }

    mutating func restore(_ snapshot: String?, as name: String, by operation: ObjectID) -> [Int]? {
        guard let index = snapshot.flatMap({ Int($0) }), snapshots.indices.contains(index) else { return nil }
        history[Key(name: name, copy: operation)] = snapshots[index].data
        return snapshots[index].data
    }

    mutating func start(on data: [Int], as claim: VolumeClaim) throws(Violation) {
        let key = Key(name: claim.name, copy: claim.copy.id)
        if let wanted = expected(key), wanted != data {
            throw Violation(text: "a task starts on \(data) in volume \(claim.name), but \(wanted) was acknowledged")
        }
        history[key] = data
    }

    mutating func noteFirst(_ write: Int, at finding: MountFinding) { origins[write] = finding }

    /// The database whose files the data is.
    func database(in data: [Int]) -> Database? { data.first.flatMap { origins[$0]?.server } }

    /// Only a cache's unnamed volume may expire.
    private func mayExpire(_ data: [Int]) -> Bool {
        data.first.flatMap { origins[$0] }.map { $0.place == .unnamed && $0.server?.isCache == true } ?? false
    }

    /// Returns the write's number. The copy is nil for what no task has claimed.
    mutating func write(
        to copy: VolumeCopy?, of name: String, by task: ObjectID, _ store: ObjectStore
    ) throws(Violation) -> Int {
        writes += 1
        guard let copy else { return writes }
        guard store.volumes[name]?.movedCopies.contains(copy.id) != true else {
            throw Violation(text: "task \(task) writes to a copy of volume \(name) that has been moved")
        }
        let key = Key(name: name, copy: copy.id)
        history[key]?.append(writes)
        writers[key, default: []].insert(task)
        return writes
    }

    /// Other workloads give a volume several writers on purpose.
    func checkAlone(_ task: ObjectID, with claim: VolumeClaim, on node: Int, in world: World) throws(Violation) {
        guard claim.name.hasPrefix(VolumeWorkload.volumePrefix) else { return }
        if let record = world.checker.truth.volumes[claim.name], record.copy.generation > claim.copy.generation,
            !unfenced.contains(task)
        {
            throw Violation(text: "task \(task) starts on an older copy of volume \(claim.name)")
        }
        for other in world.nodes where other.index != node && !other.hasLeft {
            for old in other.containers.values.sorted(by: { $0.task < $1.task }) where old.info.state == .running {
                guard let held = old.volumes.first(where: { $0.claim.name == claim.name })?.claim,
                    held.copy == claim.copy || unfenced.isDisjoint(with: [old.task, task])
                else { continue }
                throw Violation(text: "volume \(claim.name) has writers on \(other.id) and node-\(node)")
            }
        }
    }

    /// Whether the record's copy has acknowledged writes that a manager could know of.
    func hasKnownWrites(_ record: TrackedVolume) -> Bool {
        let key = Key(name: record.name, copy: record.copy.id)
        let isUnseen: Bool = !record.hasData && unfenced.isSuperset(of: writers[key] ?? [])
        return expected(key)?.isEmpty == false && !isUnseen
    }

    /// What a node has deleted is on some other disk, and so is every record's data.
    func checkKept(after deleted: [VolumeDisk.OldCopy], in world: World) throws(Violation) {
        let current: [(String, [Int])] = world.checker.truth.volumes.all.filter(\.hasData).map {
            ($0.name, expected(Key(name: $0.name, copy: $0.copy.id)) ?? [])
        }
        for (name, data) in deleted.map({ ($0.name, $0.directory.data) }) + current
        where !data.isEmpty && !mayExpire(data) {
            guard !world.nodes.flatMap({ $0.volumeDisk.copies(of: name) }).contains(where: { $0.starts(with: data) })
            else { continue }
            throw Violation(text: "the last copy of volume \(name) with \(data) is deleted")
        }
    }
}
