import Store
import SwarmCore

/// Asks all nodes for their counters: every 10 s, and every 5 s while a client shows the present usage.
///
/// On a daemon without a dashboard it starts with the first request, and stops an hour after the last.
actor UsageCollector {
    static let interval: Duration = .seconds(5)
    private static let watchedTicks = 3
    private static let retainedTicks = 720
    private static let maximumAnswers = 32

    private struct Question: Hashable {
        var stacks: VisibleStacks
        var scope: UsageScope?
        /// The present step for a history, otherwise nil.
        var step: Int64?
    }

    private let source: any DashboardSource
    private var ledger = UsageLedger()
    /// The answers since the last sample, which all open dashboards share.
    private var answers: [Question: String] = [:]
    /// Nil while the collector is stopped.
    private var firstSample: Task<Void, Never>?
    private var isAlwaysOn = false
    private var ticksSinceRequest = watchedTicks

    init(_ source: any DashboardSource) { self.source = source }

    func recordAlways() async {
        isAlwaysOn = true
        await start()
    }

    func current(for stacks: VisibleStacks, tasksOf scope: UsageScope?, in store: ObjectStore) async -> String {
        await answer(Question(stacks: stacks, scope: scope)) { $0.current(for: stacks, tasksOf: scope, in: store) }
    }

    func history(for stacks: VisibleStacks, of scope: UsageScope, in store: ObjectStore) async -> String {
        let now = source.now()
        return await answer(Question(stacks: stacks, scope: scope, step: UsageSeries.step(at: now))) {
            $0.history(for: stacks, of: scope, in: store, at: now)
        }
    }

    private func answer(_ question: Question, _ make: (UsageLedger) -> JSONValue) async -> String {
        ticksSinceRequest = 0
        await start()
        if let known = answers[question] { return known }
        let text = make(ledger).compact
        if answers.count < Self.maximumAnswers { answers[question] = text }
        return text
    }

    /// Returns when there is a sample.
    private func start() async {
        if let firstSample { return await firstSample.value }
        let first = Task.detached { await self.sample() }
        firstSample = first
        Task.detached {
            await first.value
            await self.run()
        }
        await first.value
    }

    private func run() async {
        while isAlwaysOn || ticksSinceRequest < Self.retainedTicks {
            // Ticks follow the wall clock, so that no step of the history is skipped.
            let period = Self.interval.wholeNanoseconds
            await source.sleep(for: .nanoseconds(period - abs(source.now().nanoseconds % period)) + .milliseconds(50))
            ticksSinceRequest += 1
            let isNewStep = ledger.time.map(UsageSeries.step) != UsageSeries.step(at: source.now())
            if isNewStep || ticksSinceRequest <= Self.watchedTicks { await sample() }
        }
        (ledger, answers, firstSample) = (UsageLedger(), [:], nil)
    }

    private func sample() async {
        guard let store = await source.view()?.store else {
            (ledger, answers) = (UsageLedger(), [:])
            return
        }
        let time = source.now()
        let counters = await source.counters(of: store.nodesNotDown)
        ledger.record(counters, in: store, at: time)
        answers = [:]
    }
}
