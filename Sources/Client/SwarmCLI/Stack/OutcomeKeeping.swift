import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Finds out how a stack's deployments have ended, and keeps that in the labels of their revisions.
///
/// Nothing here throws: an outcome that cannot be seen or written stays unknown, and fails no command.
enum OutcomeKeeping {
    /// The stored outcomes, with what the services show of the newest revision. It writes nothing.
    static func observe(_ records: [RevisionRecord], _ client: EngineClient) async -> OutcomeHistory {
        var history: OutcomeHistory = OutcomeHistory(records.map(\.config))
        if history.isOpen, let newest = records.last { history.note(await judge(newest, client)) }
        return history
    }

    /// Records the end of a deployment. `seen` is nil if it has ended without a result.
    static func finish(_ seen: RevisionOutcome?, _ account: StackAccount, _ intent: StackIntent, _ client: EngineClient)
        async
    {
        guard var outcome = seen else { return }
        let label = StackVerbs.label(intent.specs.namespace)
        let number: Int? = account.revision ?? intent.snapshot.revisions.last?.revision.number
        let configs: [Config] = (try? await client.configs(filters: [label])) ?? []
        // After another client's deployment, the wait has seen the services of that one.
        guard let config = RevisionConfig.all(of: intent.specs.namespace, in: StackState(configs: configs)).last,
            let record = RevisionRecord(config), record.revision.number == number
        else { return }
        if case .failed = outcome, account.refused.isEmpty, let reason = await judge(record, client).reason {
            outcome = .failed(reason)
        }
        await keep(outcome, in: config, client)
    }

    static func keep(_ seen: RevisionOutcome, in config: Config, _ client: EngineClient) async {
        let stored: RevisionOutcome = RevisionOutcome(labelValue: config.spec.labels?[RevisionOutcome.label])
        guard seen.isEnd, stored.followed(by: seen) != stored, await mayRelabel(config, client) else { return }
        try? await RevisionKeeping.relabel(config, client) { labels in
            let current: RevisionOutcome = RevisionOutcome(labelValue: labels[RevisionOutcome.label])
            labels[RevisionOutcome.label] = current.followed(by: seen).labelValue
        }
    }

    /// A limited caller's write would mark an admin's revision as limited, and a rollback to it could then be refused.
    /// The next revision keeps such an outcome instead.
    private static func mayRelabel(_ config: Config, _ client: EngineClient) async -> Bool {
        guard config.spec.labels?[DeploymentReview.limitedLabel] == nil else { return true }
        do throws(SwarmError) {
            let caller: JSONValue = try await client.get("/swarmd/whoami")
            return caller["Stacks"] ?? .null == .null
        } catch {
            return EngineRefusal.isUnknownRoute(error)
        }
    }

    private static func judge(_ record: RevisionRecord, _ client: EngineClient) async -> RevisionOutcome {
        async let summaries = client.networks(filters: [(key: "scope", value: "swarm")])
        guard let seen = try? await StackObservation.read(record.revision.stack, client),
            let networks = try? await summaries.map(\.network)
        else { return .unknown }
        let judge: OutcomeJudge = OutcomeJudge(
            services: seen.values.map(\.service), progress: seen, networks: networks,
            now: Timestamp(nanoseconds: WallClock.nanoseconds))
        return judge.outcome(of: record.revision, deployedAt: record.config.createdAt)
    }
}
