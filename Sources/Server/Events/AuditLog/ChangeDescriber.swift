package import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A committed change that a client asked for.
package struct AuthoredChange: Sendable {
    var author: PackedValue
    var time: Timestamp
    var index: UInt64
    /// This manager applied every entry after this index, and none before `index` had an author.
    var after: UInt64
    var changes: [StoreChange]
}

/// Picks the commits that have an author, and notes the stretch of the log that each of them ends.
package struct CommitTracker: Sendable {
    private var applied: UInt64?
    private var after: UInt64 = 0

    package init() {}

    package mutating func note(_ commit: Commit) -> AuthoredChange? {
        // A snapshot has taken the place of the entries in between.
        if commit.previousIndex != applied { after = commit.previousIndex }
        applied = commit.index
        guard let author = commit.author else { return nil }
        defer { after = commit.index }
        return AuthoredChange(
            author: author, time: commit.time, index: commit.index, after: after, changes: commit.changes)
    }
}

/// Makes the record of a committed change. It depends on the commit alone, so every manager makes the same.
package struct ChangeDescriber: Sendable {
    private static let authorsMax = 256

    /// Records that hold only what the author says.
    private var authors: [PackedValue: AuditRecord] = [:]

    package init() {}

    /// Returns nil if the commit changed nothing, because what it was based on had changed.
    package mutating func record(of authored: AuthoredChange) -> AuditRecord? {
        guard let change = authored.changes.first(where: Self.isSubject) ?? authored.changes.first,
            let object = change.after ?? change.before, var record = template(authored.author)
        else { return nil }
        record.time = authored.time
        record.position = AuditPosition(stream: record.position.stream, sequence: authored.index, after: authored.after)
        if let volume = Self.volume(of: record, in: authored.changes) {
            record.object = volume
            return record
        }
        record.object = AuditObject(object)
        var verb = "update"
        if let before = change.before, let after = change.after {
            record.fields = ChangedFields.between(before, after)
            // An update that moves an object out of its stack still concerns that stack.
            if record.object.stack.isEmpty { record.object.stack = AuditObject(before).stack }
        } else if change.after == nil {
            verb = "remove"
        } else if case .node(let node) = object {
            (verb, record.actor, record.role) = ("join", "join-token:" + node.spec.role, "")
        } else {
            verb = "create"
        }
        if record.action.isEmpty { record.action = record.object.kind + "." + verb }
        return record
    }

    /// The volume that a command named. Its operation, which has an ID, says more than its record.
    private static func volume(of template: AuditRecord, in changes: [StoreChange]) -> AuditObject? {
        guard template.action.hasPrefix("volume.") else { return nil }
        let name: String = template.object.name
        let written: [AuditObject] = changes.flatMap { AuditObject.volumes(in: $0.after) }
            .filter { name.isEmpty || $0.name == name }
        return written.last { !$0.id.isEmpty } ?? written.first
    }

    /// A request may first record a feature level. What it asked for comes next, and then what follows from that.
    private static func isSubject(_ change: StoreChange) -> Bool {
        guard case .resource(let resource) = change.after else { return true }
        return resource.spec.kind != FeatureUse.kind
    }

    private mutating func template(_ packed: PackedValue) -> AuditRecord? {
        if let known = authors[packed] { return known }
        guard let author = try? Packed.decode(ChangeAuthor.self, from: packed.bytes) else { return nil }
        var record = AuditRecord(author.action ?? "", .ok, at: .zero)
        record.setCaller(author.principal.identity, author.principal)
        (record.node, record.nodeID) = (author.hostname, author.nodeID)
        record.object.name = author.volume ?? ""
        record.position.stream = AuditPosition.logPrefix + String(author.epoch)
        if authors.count >= Self.authorsMax { authors.removeAll(keepingCapacity: true) }
        authors[packed] = record
        return record
    }
}
