import Store
import SwarmCore
package import SwarmModel

/// Who asked for a change. It travels in the change's log entry, so every manager can write the same audit record.
package struct ChangeAuthor: Sendable, Equatable, Codable {
    package var principal: Principal
    /// The manager that received the request.
    package var nodeID: ObjectID
    package var hostname: String
    /// The epoch of the log. A restored or forced swarm may use an index again, but only in a later epoch.
    package var epoch: UInt64
    /// What was asked, where the change itself does not tell, such as `service.rollback`.
    package var action: String?
    /// The volume that was named, because the change may include others.
    package var volume: String?
    /// As ``Principal/traceParent``. Every manager reads it here, so a trace continues under a new leader.
    package var traceParent: String?

    package init(_ principal: Principal, nodeID: ObjectID, hostname: String, epoch: UInt64, action: String? = nil) {
        (self.principal, self.nodeID, self.hostname) = (principal, nodeID, hostname)
        (self.epoch, self.action) = (epoch, action)
    }

    /// Short, because every client's write carries them.
    private enum CodingKeys: String, CodingKey {
        case principal = "p"
        case nodeID = "n"
        case hostname = "h"
        case epoch = "e"
        case action = "a"
        case volume = "v"
        case traceParent = "t"
    }
}

/// Encodes the authors of one leadership's changes. Consecutive requests of one client share the encoding.
struct ChangeAuthorPacker: Sendable {
    private var last: (author: ChangeAuthor, packed: PackedValue?)?

    /// Returns nil for the requests that nodes make for themselves.
    mutating func pack(
        _ principal: Principal, of request: ControlRequest, on node: ObjectID, _ epoch: UInt64, in store: ObjectStore
    ) -> PackedValue? {
        if case .attachment = request { return nil }
        if case .resource(.update(_, _, let spec)) = request, spec.kind == PersistOption.kind { return nil }
        if case .joinSwarm(let join) = request, store.nodes.contains(join.nodeID) { return nil }
        let command = try? LeaderCommand(request)
        if command?.isAudited == false { return nil }
        var hostname = ""
        store.nodes.visit(node) { hostname = $0.description.hostname ?? "" }
        let caller = Principal(principal.identity, role: principal.role, credential: principal.credential)
        let action = command?.auditAction ?? Self.action(request)
        var author = ChangeAuthor(caller, nodeID: node, hostname: hostname, epoch: epoch, action: action)
        if case .volume(let command) = command { author.volume = Self.volume(command) }
        author.traceParent = principal.traceParent
        if let last, last.author == author { return last.packed }
        let packed = (try? Packed.encode(author, expecting: 224)).flatMap(PackedValue.init(bytes:))
        last = (author, packed)
        return packed
    }

    private static func volume(_ command: VolumeCommand) -> String? {
        switch command {
        case .move(let name, _), .backup(let name, _, _, _, _), .restore(let name, _, _, _), .startEmpty(let name, _),
            .adopt(let name, _, _), .confirmRetention(let name):
            name
        case .verify(let source, _, _, _): source.volume
        default: nil
        }
    }

    private static func action(_ request: ControlRequest) -> String? {
        switch request {
        case .updateService(_, _, _, let options) where options.rollback || options.revision != nil: "service.rollback"
        case .updateService(_, _, let spec, _) where spec.options.action == .retry: "service.retry"
        case .updateService(_, _, let spec, _) where spec.options.action == .skipRelease: nil
        case .updateService(_, _, let spec, _) where spec.labels?[ServiceAction.label] != nil: "service.promote"
        default: nil
        }
    }
}
