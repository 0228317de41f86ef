import DockerAPI
import EngineHTTP
import Store
import SwarmCore
import SwarmModel
import VolumeEngines

/// The volumes, copies and operations that one caller may see. For a caller with a stack limit, all others are absent.
struct VolumeScope: Sendable {
    private static let maximumListedNodes: Int = 10

    let principal: Principal
    let store: ObjectStore

    init(_ principal: Principal, _ store: ObjectStore) { (self.principal, self.store) = (principal, store) }

    /// Whether errors may quote what a command or a container has printed.
    var seesOutput: Bool { principal.has(.logs) }

    var snapshots: SnapshotAccess { SnapshotAccess(principal, in: store.cluster) }

    /// The nodes that may answer.
    var liveNodes: [ObjectID] { store.nodes.sorted.map(\.id).filter { !store.isNodeDown($0) } }

    static func notFound(_ name: String) -> SwarmError { SwarmError(.notFound, "volume \(name) not found") }

    /// Nil if the volume has no record. Throws if it is another stack's.
    func record(_ name: String) throws(SwarmError) -> TrackedVolume? {
        guard let record = store.volumes[name] else { return nil }
        guard principal.covers(stack: record.stack) else { throw Self.notFound(name) }
        return record
    }

    /// The stack that a node reports, or else the one that uses the name and has it under its prefix.
    func stack(of name: String, reported: String?) -> String? {
        guard reported == nil else { return reported }
        let users: [String?] = store.volumes.users(of: name).map {
            store.services[$0.service]?.spec.labels?[StackLabel.namespace]
        }
        return ([store.volumes[name]?.stack] + users).compactMap(\.self).filter { name.hasPrefix($0 + "_") }
            .max { $0.count < $1.count }
    }

    /// Whether the caller may see what a node has under this name.
    func covers(_ name: String, reported: String?) -> Bool {
        principal.stacks == nil || principal.covers(stack: stack(of: name, reported: reported))
    }

    /// An operation on the volumes of several stacks has no stack, and each of them sees its part.
    func includes(_ operation: VolumeOperation) -> Bool { !names(in: operation).isEmpty }

    func names(in operation: VolumeOperation) -> [String] {
        principal.covers(stack: operation.stack)
            ? operation.names : operation.names.filter { principal.covers(stack: store.volumes[$0]?.stack) }
    }

    func includes(service id: ObjectID) -> Bool {
        store.services[id].map { Visibility(principal, store).includes($0) } ?? false
    }

    /// Whether the volume shares tasks with what the caller may not see, so that messages about it may name that.
    func isShared(_ name: String) -> Bool {
        principal.stacks != nil && store.volumes.users(of: name).contains(where: isForeign)
    }

    /// Whether the service, or another volume of its slot, is one that the caller may not see.
    func isForeign(_ user: VolumeIndex.User) -> Bool {
        !includes(service: user.service)
            || store.volumes.mounts(of: user.service).contains { mount in
                store.volumes[mount.name(inSlot: user.slot ?? 1)].map { !principal.covers(stack: $0.stack) } == true
            }
    }

    /// Finds a node by ID, name or ID prefix. A node that has joined again has the name of its former self.
    func node(_ argument: String) throws(SwarmError) -> ObjectID {
        guard store.nodes[argument] == nil else { return argument }
        let all: [Node] = store.nodes.sorted
        let named: [Node] = all.filter { $0.description.hostname == argument || $0.spec.name == argument }
        let ready: [Node] = named.filter { $0.status.state == "ready" }
        let matches: [Node] = named.isEmpty ? all.filter { $0.id.hasPrefix(argument) } : ready.isEmpty ? named : ready
        guard let match = matches.first else { throw SwarmError(.notFound, "node \(argument) not found") }
        guard matches.count == 1 else {
            throw SwarmError(
                .invalidArgument, "node \(argument) is ambiguous (\(matches.count) matches found): use its ID")
        }
        return match.id
    }

    func hostname(_ node: ObjectID) -> String { store.nodes[node]?.displayName ?? node }

    /// Such as `node a` or `nodes a, b`.
    func describe(_ nodes: [ObjectID]) -> String {
        let rest: Int = nodes.count - Self.maximumListedNodes
        let names: String = nodes.map(hostname).sorted().prefix(Self.maximumListedNodes).joined(separator: ", ")
        return (nodes.count == 1 ? "node " : "nodes ") + names + (rest > 0 ? " and \(rest) more" : "")
    }
}
