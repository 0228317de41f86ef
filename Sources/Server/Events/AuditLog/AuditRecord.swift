package import SwarmCore
package import SwarmModel

/// One event of the audit log: who did what, from where, and with what result. Empty text means unknown.
package struct AuditRecord: Sendable, Equatable {
    package enum Result: String, Sendable, Decodable, CaseIterable {
        case ok
        /// The caller lacked a credential or a right, or a policy forbade the request.
        case refused
        case failed
        /// Written before an action after which the node can no longer report.
        case started
    }

    package var time: Timestamp
    package var position = AuditPosition(stream: "", sequence: 1)
    /// Such as `token:ci`, `certificate:alice` or `user:0`.
    package var actor = ""
    /// The public ID of the actor's token.
    package var tokenID = ""
    package var role = ""
    package var client = ""
    /// The hostname of the node that received the request.
    package var node = ""
    package var nodeID = ""
    /// The object's kind and a verb, such as `service.update`.
    package var action: String
    package var object = AuditObject()
    /// The paths of the fields that an update changed, without their values.
    package var fields: [String] = []
    package var result: Result
    /// The HTTP status of a refusal or a failure; 0 if there is none.
    package var status = 0
    /// Why the request was refused.
    package var reason = ""
    /// How many events the record stands for.
    package var count = 1

    package init(_ action: String, _ result: Result, at time: Timestamp) {
        (self.action, self.result, self.time) = (action, result, time)
    }

    /// Names the caller by its credential, or else by its connection. Without a principal it has no role.
    package mutating func setCaller(_ identity: Principal.Identity, _ principal: Principal?) {
        switch identity {
        case .unix(let uid, _, let pid): (actor, client) = ("user:\(uid)", "uid=\(uid),pid=\(pid)")
        case .certificate(let name, let address): (actor, client) = ("certificate:" + name, address)
        case .tcp(let address): (actor, client) = ("anonymous", address)
        case .daemon: (actor, client) = ("unknown", "")
        }
        switch principal?.credential {
        case .token(let id, let name): (actor, tokenID) = ("token:" + name, id)
        case .service(let name): actor = "service:" + name
        case nil: break
        }
        role = principal?.role.rawValue ?? ""
    }

    /// The record as a manager accepts it from that node; nil unless it belongs to one of the node's own streams.
    package func reported(by nodeID: String, _ hostname: String) -> AuditRecord? {
        guard position.stream == AuditCategory(of: result).stream(of: nodeID) else { return nil }
        var record = self
        record.position = AuditPosition(stream: position.stream, sequence: position.sequence)
        (record.nodeID, record.node) = (nodeID, hostname)
        return record
    }
}

/// What an action was done to.
package struct AuditObject: Sendable, Equatable {
    package var kind: String
    package var name: String
    package var id: String
    package var stack: String
    /// A fact that is safe to keep, such as an image or a path.
    package var detail: String

    package init(_ kind: String = "", name: String = "", id: String = "", stack: String = "", detail: String = "") {
        (self.kind, self.name, self.id, self.stack, self.detail) = (kind, name, id, stack, detail)
    }

    /// An object whose labels name its stack.
    package init(_ kind: String, name: String, id: String = "", labels: [String: String]?, detail: String = "") {
        self.init(kind, name: name, id: id, stack: labels?[StackLabel.namespace] ?? "", detail: detail)
    }

    /// Hides tokens and keys that a client gave as a name.
    package mutating func redact() {
        (name, stack, detail) = (Redaction.text(name), Redaction.text(stack), Redaction.text(detail))
    }
}

/// The kinds of records that have a size limit each, so that a flood of one cannot push out the others.
package enum AuditCategory: String, Sendable, CaseIterable {
    /// Changes that Raft committed.
    case changes
    /// What succeeded on one node: changes to containers, volumes and images, and sensitive reads.
    case local
    /// Refusals and failures.
    case refusals

    /// The category of a record that a node writes by itself.
    package init(of result: AuditRecord.Result) { self = result == .ok || result == .started ? .local : .refusals }

    /// The stream in which a node numbers its records of this category.
    package func stream(of nodeID: String?) -> String { (nodeID ?? AuditPosition.noSwarm) + "." + rawValue }
}

/// A record's place in its stream, which is the same on every node.
///
/// Each Raft epoch is a stream, numbered by log index. Each node has two streams of its own.
package struct AuditPosition: Sendable, Equatable {
    static let logPrefix = "raft."
    /// Stands for the node's ID while it is in no swarm.
    static let noSwarm = "none"

    package var stream: String
    package var sequence: UInt64
    /// The stream has no record between this number and `sequence`.
    package var after: UInt64

    package init(stream: String, sequence: UInt64, after: UInt64? = nil) {
        let sequence = max(sequence, 1)
        (self.stream, self.sequence, self.after) = (stream, sequence, min(after ?? .max, sequence - 1))
    }

    var isInRaftLog: Bool { stream.utf8.starts(with: Self.logPrefix.utf8) }

    /// Records from outside a swarm stay on their node.
    static func isShared(_ stream: String) -> Bool { !stream.hasPrefix(noSwarm + ".") }
}

extension AuditRecord: Decodable {
    private enum CodingKeys: String, CodingKey {
        case time = "Time"
        case id = "ID"
        case after = "After"
        case actor = "Actor"
        case tokenID = "TokenID"
        case role = "Role"
        case client = "Client"
        case node = "Node"
        case nodeID = "NodeID"
        case action = "Action"
        case kind = "Kind"
        case name = "Name"
        case objectID = "ObjectID"
        case stack = "Stack"
        case detail = "Detail"
        case fields = "Fields"
        case result = "Result"
        case status = "Status"
        case reason = "Reason"
        case count = "Count"
    }

    /// Reads what ``AuditLine`` writes.
    package init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        func text(_ key: CodingKeys) throws -> String { try values.decodeIfPresent(String.self, forKey: key) ?? "" }
        self.init(
            try text(.action), try values.decode(Result.self, forKey: .result),
            at: try values.decode(Timestamp.self, forKey: .time))
        let id = try text(.id).split(separator: ":")
        guard id.count == 2, let sequence = UInt64(id[1]), AuditLine.isStreamName(id[0].utf8) else {
            throw DecodingError.dataCorruptedError(forKey: .id, in: values, debugDescription: "not STREAM:NUMBER")
        }
        position = AuditPosition(
            stream: String(id[0]), sequence: sequence, after: try values.decodeIfPresent(UInt64.self, forKey: .after))
        (actor, tokenID, role, client) = try (text(.actor), text(.tokenID), text(.role), text(.client))
        (node, nodeID, reason) = try (text(.node), text(.nodeID), text(.reason))
        object = try AuditObject(
            text(.kind), name: text(.name), id: text(.objectID), stack: text(.stack), detail: text(.detail))
        fields = try values.decodeIfPresent([String].self, forKey: .fields) ?? []
        status = try values.decodeIfPresent(Int.self, forKey: .status) ?? 0
        count = try values.decodeIfPresent(Int.self, forKey: .count) ?? 1
    }
}
