import SwarmClient
import SwarmCore
import SwarmModel

/// `service rollback --since` and `--until`: undoes the last update only if it can have caused some trouble.
///
/// A plain rollback swaps two specs, so a second one brings the bad version back. This one can be repeated.
enum SuspectUpdate: Equatable {
    case undo(ServiceRevision, returningTo: Int)
    case leave(reason: String)

    static let flags: [Flag] = [
        Flag("since", .string, "Undo the last update of the tasks only if it began after this time, such as 1h"),
        Flag("until", .string, "Undo the last update of the tasks only if nothing was deployed after this time"),
    ]

    /// Returns false if there is nothing to undo, and prints why.
    static func rollBack(_ service: Service, _ invocation: Invocation) async throws -> Bool {
        guard invocation.flag("to") == nil else { throw CommandFailure("--to cannot be used with --since or --until") }
        let (client, console): (EngineClient, Console) = (invocation.client, invocation.console)
        let now: Timestamp = Timestamp(nanoseconds: WallClock.nanoseconds)
        func time(_ flag: String) throws -> Timestamp? {
            try invocation.flag(flag).map { try TimeArgument.time($0, named: flag, now: now) }
        }
        let (since, until): (Timestamp?, Timestamp?) = (try time("since"), try time("until"))
        let revisions: [ServiceRevision] = try await client.get(RolloutVerbs.path(service, "history"))
        switch find(in: revisions, since: since, until: until) {
        case .leave(let reason):
            console.print("\(service.spec.name) was not rolled back: \(reason)")
            return false
        case .undo(let update, let target):
            // With `from`, the daemon refuses if a fix has arrived meanwhile.
            let query: Query = DataPreflight.query(
                invocation, adding: ["to": String(target), "from": String(revisions.last?.number ?? 0)])
            let answer: [UInt8] = try await client.bytes(.post, RolloutVerbs.path(service, "rollback"), query)
            for warning in try EngineClient.warnings(in: answer) { console.complain(warning) }
            console.print("Undoing revision \(update.number): returning to revision \(target)")
            return true
        }
    }

    /// `revisions` are oldest first.
    static func find(in revisions: [ServiceRevision], since: Timestamp?, until: Timestamp?) -> SuspectUpdate {
        guard revisions.last?.spec.isJob != true else { return .leave(reason: "it is a job, which would run again") }
        // A restart is no new version.
        let specs: [ServiceSpec] = revisions.map { revision in
            var spec: ServiceSpec = revision.spec
            (spec.taskTemplate.forceUpdate, spec.labels) = (nil, spec.labels ?? [:])
            return spec
        }
        func areAlike(_ first: Int, _ second: Int) -> Bool { StandingPolicy.isSameVersion(specs[first], specs[second]) }
        guard let index = specs.indices.dropFirst().last(where: { !areAlike($0 - 1, $0) }) else {
            return .leave(reason: "its history has no earlier version")
        }
        let (update, name): (ServiceRevision, String) = (revisions[index], "revision \(revisions[index].number)")
        // `stack rollback` and a reverted file arrive as updates. A version that was rolled back is suspect again.
        let twin: Int? = (0..<index).last { areAlike($0, index) }
        if update.rollbackTo != nil || revisions[index - 1].outcome == "rolled back"
            || twin.map({ revisions[$0].outcome != "rolled back" }) == true
        {
            return .leave(reason: "\(name) is a return to an earlier version already")
        }
        guard let time = update.createdAt else { return .leave(reason: "the time of \(name) is unknown") }
        if let since, time < since { return .leave(reason: "its last update, \(name) of \(time), is too old") }
        // The policy of a separate update outlasts the rollback, so only other changes can be lost.
        for later in index..<specs.count {
            guard let until, revisions[later].createdAt.map({ $0 > until }) ?? true,
                StandingPolicy.carry(from: specs[later - 1], to: specs[later], into: specs[later - 1]) != specs[later]
            else { continue }
            return .leave(reason: "revision \(revisions[later].number) came after \(until), and may be the fix")
        }
        var rotated: ServiceSpec = specs[index - 1]
        rotated.taskTemplate.containerSpec?.secrets = specs[index].taskTemplate.containerSpec?.secrets
        guard !StandingPolicy.isSameVersion(rotated, specs[index]) else {
            return .leave(reason: "\(name) changed only secrets, and the old ones may be revoked")
        }
        let target: Int? = (0..<index).last { earlier in
            revisions[earlier].outcome == "completed"
                && !(earlier..<index).contains { revisions[$0].outcome == "rolled back" && areAlike($0, earlier) }
        }
        guard let target, !areAlike(target, index) else {
            return .leave(reason: "no other version before \(name) was rolled out completely")
        }
        return .undo(update, returningTo: revisions[target].number)
    }
}
