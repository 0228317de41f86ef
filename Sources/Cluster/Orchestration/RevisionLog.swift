import SwarmCore
package import SwarmModel

/// The last revisions of a service's specification. Scaling makes no revision.
///
/// The log is part of the service, so it is in every write of the service. Each earlier revision is therefore a patch
/// against the next one, and a service that was never changed has no log.
package struct RevisionLog: Codable {
    package static let maximumCount: Int = 10
    package static let maximumBytes: Int = 32 << 10

    private struct Entry: Codable {
        var number: Int
        var createdAt: Timestamp?
        var author: String?
        var rollbackTo: Int?
        /// Nil stands for `completed`.
        var outcome: String?
        var message: String?
        /// Turns the next revision into this one; nil for the current revision.
        var patch: PackedPatch?
        /// Nil if the next revision has the same credential.
        var registryAuth: String?
    }

    /// Oldest first, and never empty.
    private var entries: [Entry]
    /// Of the current revision. It shows whether the specification was changed without the log.
    private var digest: UInt64

    /// The stored log, extended by what the service's previous and current specification add to it.
    package init(of service: Service) throws {
        let current: PackedValue = try Self.packed(service.spec)
        let stored: RevisionLog? = (try? service.revisionLog?.decode(RevisionLog.self).value).flatMap {
            $0.entries.isEmpty ? nil : $0
        }
        if let stored, stored.digest == Self.digest(of: current) {
            self = stored
            return
        }
        let previous: PackedValue = try service.previousSpec.map(Self.packed) ?? current
        if let stored, stored.digest == Self.digest(of: previous) {
            self = stored
        } else {
            let createdAt: Timestamp? = stored == nil && previous == current ? service.createdAt : nil
            entries = [Entry(number: (stored?.entries.last?.number ?? 0) + 1, createdAt: createdAt)]
            if createdAt != nil { entries[0].author = service.creator }
            digest = Self.digest(of: previous)
        }
        guard previous != current else { return }
        let credential: String? =
            service.previousRegistryAuth == service.registryAuth ? nil : service.previousRegistryAuth
        try append(current, after: previous, credential: credential, at: service.updateStatus?.startedAt)
    }

    /// Oldest first.
    package func revisions(of service: Service) throws -> [ServiceRevision] {
        var log: RevisionLog = self
        log.noteOutcome(service.updateStatus, inProgress: "updating")
        var value: PackedValue = try Self.packed(service.spec)
        var revisions: [ServiceRevision] = []
        for (index, entry) in log.entries.enumerated().reversed() {
            if let patch = entry.patch { value = try patch.applied(to: value) }
            var spec: ServiceSpec = try value.decode(ServiceSpec.self).value
            spec.takeScale(of: service.spec)
            var revision: ServiceRevision = ServiceRevision(number: entry.number, spec: spec)
            (revision.createdAt, revision.rollbackTo) = (entry.createdAt, entry.rollbackTo)
            (revision.outcome, revision.message) = (entry.outcome ?? "completed", entry.message)
            revision.author = entry.author
            revision.isCurrent = index == entries.count - 1
            revision.changedFields = index == 0 ? nil : entries[index - 1].patch?.paths
            revisions.append(revision)
        }
        return revisions.reversed()
    }

    package func registryAuth(ofRevision number: Int, of service: Service) -> String? {
        entries.first { $0.number >= number && $0.registryAuth != nil }?.registryAuth ?? service.registryAuth
    }

    /// The log of `new`, which replaces `old`. A rollback without a `target` restores the latest equal revision.
    static func recording(
        _ new: Service, after old: Service, by author: String?, isRollback: Bool, target: Int?, at time: Timestamp
    ) throws -> PackedValue? {
        let isSame: Bool = unscaled(old.spec) == unscaled(new.spec)
        if isSame, old.revisionLog == nil, unscaled(old.previousSpec ?? old.spec) == unscaled(old.spec) { return nil }
        var log: RevisionLog = try RevisionLog(of: old)
        log.noteOutcome(old.updateStatus, inProgress: isSame ? nil : "superseded")
        guard !isSame else { return try PackedValue(log) }
        var restored: Int?
        if isRollback {
            restored = try target ?? log.revisions(of: old).last { unscaled($0.spec) == unscaled(new.spec) }?.number
            log.setOutcome("rolled back", new.updateStatus?.cause ?? new.updateStatus?.message)
        }
        let credential: String? = old.registryAuth == new.registryAuth ? nil : old.registryAuth
        try log.append(packed(new.spec), after: packed(old.spec), credential: credential, at: time)
        log.entries[log.entries.count - 1].rollbackTo = restored
        log.entries[log.entries.count - 1].author = author
        while log.entries.count > maximumCount || log.entries.count > 1 && SwarmLimit.size(of: log) > maximumBytes {
            log.entries.removeFirst()
        }
        return try PackedValue(log)
    }

    private mutating func append(
        _ new: PackedValue, after old: PackedValue, credential: String?, at time: Timestamp?
    ) throws {
        let last: Int = entries.count - 1
        (entries[last].patch, entries[last].registryAuth) = (try PackedPatch(from: new, to: old), credential)
        entries.append(Entry(number: entries[last].number + 1, createdAt: time))
        digest = Self.digest(of: new)
    }

    /// Copies the status into the current revision, because the next request resets it.
    private mutating func noteOutcome(_ status: UpdateStatus?, inProgress: String?) {
        guard let status else { return }
        if status.isInProgress { return setOutcome(inProgress, inProgress == nil ? nil : status.message) }
        let isPlain: Bool = status.hasSucceeded || status.state == "rollback_completed"
        setOutcome(status.isPaused ? "paused" : nil, isPlain ? nil : status.message)
    }

    private mutating func setOutcome(_ outcome: String?, _ message: String?) {
        let last: Int = entries.count - 1
        (entries[last].outcome, entries[last].message) = (outcome, message)
    }

    private static func unscaled(_ spec: ServiceSpec) -> ServiceSpec {
        var spec: ServiceSpec = spec
        spec.takeScale(of: ServiceSpec())
        // Clients read absent labels as an empty map, and send that back.
        if spec.labels?.isEmpty == true { spec.labels = nil }
        return spec
    }

    private static func packed(_ spec: ServiceSpec) throws -> PackedValue { try PackedValue(unscaled(spec)) }
    private static func digest(of value: PackedValue) -> UInt64 { Packed.digest(of: value.bytes[...]) }
}

extension ServiceSpec {
    /// Copies the number that `service scale` sets.
    package mutating func takeScale(of other: ServiceSpec) {
        mode.replicated?.replicas = other.mode.replicated?.replicas
        mode.replicatedJob?.totalCompletions = other.mode.replicatedJob?.totalCompletions
    }
}
