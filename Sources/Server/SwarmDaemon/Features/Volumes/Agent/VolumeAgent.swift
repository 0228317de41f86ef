import ContainerdRuntime
import Execution
import Logging
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import VolumeEngines

/// Reports this node's volumes to a manager, and carries out the orders that come back.
///
/// A manager wakes the node when its orders change. A node without tracked volumes otherwise sends nothing.
@NodeLoop
final class VolumeAgent {
    typealias Exchange = @NodeLoop (VolumeReport) async throws(SwarmError) -> VolumeOrders

    /// Between reports while nothing happens. It bounds how late a lost directory or an expired copy is noticed.
    private static let idleInterval: Duration = .seconds(60)
    private static let jobInterval: Duration = .seconds(5)

    private let context: NodeContext
    private let keeper: LocalVolumeKeeper
    private let runner: VolumeJobRunner
    private let managers: ManagerClient
    private let exchange: Exchange
    private let wakes = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private var table = VolumeJobTable()
    private var workers: [ObjectID: (operation: VolumeOperation, task: Task<Void, Never>)] = [:]
    private var orders = VolumeOrders()
    private var isReportWanted: Bool = false
    /// Counts sessions, so that the orders of one that has closed are dropped.
    private var session: Int = 0
    private nonisolated let progressByOperation = Mutex<[ObjectID: VolumeProgress]>([:])

    init(_ context: NodeContext, _ runner: VolumeJobRunner, _ managers: ManagerClient, exchange: @escaping Exchange) {
        (self.context, keeper, self.runner, self.exchange) = (context, runner.keeper, runner, exchange)
        self.managers = managers
    }

    nonisolated var progress: [ObjectID: VolumeProgress] { progressByOperation.withLock { $0 } }

    /// `evenIfEmpty` also asks for orders if the node has nothing to report.
    func reportSoon(evenIfEmpty: Bool = true) {
        isReportWanted = isReportWanted || evenIfEmpty
        wakes.continuation.yield()
    }

    /// Ends all work. Staged data stays until a manager says that it is not needed.
    func sessionClosed() {
        session += 1
        orders = VolumeOrders()
        perform(table.follow([]))
    }

    /// Runs until the task is cancelled, and then waits for the work to end, so that no task stays frozen.
    func run() async {
        var backoff = Backoff(initial: .milliseconds(500), maximum: .seconds(15))
        var generator = SystemRandomNumberGenerator()
        var cancelTimer: CancelTimer?
        let news: Task<Void, Never> = Task { for await _ in keeper.leftVolumeNews { reportSoon(evenIfEmpty: false) } }
        defer { news.cancel() }
        for await _ in wakes.stream {
            cancelTimer?()
            guard let isSettled = await report() else {
                cancelTimer = context.clock.schedule(after: managers.backOff()) { self.reportSoon(evenIfEmpty: false) }
                continue
            }
            if isSettled { backoff.reset() }
            let interval: Duration = orders.jobs.isEmpty ? Self.idleInterval : Self.jobInterval
            let delay: Duration = isSettled ? interval : min(backoff.next(using: &generator), interval)
            cancelTimer = context.clock.schedule(after: delay) { self.reportSoon(evenIfEmpty: false) }
        }
        cancelTimer?()
        let running: [Task<Void, Never>] = workers.values.map(\.task)
        sessionClosed()
        for worker in running { await worker.value }
    }

    /// Returns false if the node should report again soon, and nil if the report has failed.
    private func report() async -> Bool? {
        let (isWanted, session): (Bool, Int) = (isReportWanted || orders != VolumeOrders(), session)
        isReportWanted = false
        do throws(SwarmError) {
            var report: VolumeReport = try await keeper.report()
            report.steps = table.steps
            let left: [String: LeftVolumes.Kind] = await keeper.leftVolumes()
            guard isWanted || report != VolumeReport() || runner.backups.hasStaging || !left.isEmpty else {
                return true
            }
            let answer: VolumeOrders = try await exchange(report)
            guard session == self.session else { return false }
            let hasChanged: Bool = await keeper.follow(answer, after: report, busy: table.busy)
            await keeper.settle(left)
            let open: [VolumeOperation] = workers.values.map(\.operation) + answer.jobs.map(\.operation)
            await runner.backups.removeStaging(except: Set(open.map(\.id)))
            runner.room.release(except: open)
            guard session == self.session else { return false }
            orders = answer
            perform(table.follow(answer.jobs))
            if hasChanged { reportSoon() }
            return answer.isSettled
        } catch {
            isReportWanted = isReportWanted || isWanted
            context.logger.debug("failed to report the volumes; retrying", metadata: ["error": "\(error)"])
            return nil
        }
    }

    private func perform(_ effects: [VolumeJobTable.Effect]) {
        for effect in effects {
            switch effect {
            case .cancel(let id): workers[id]?.task.cancel()
            case .start(let job):
                let id: ObjectID = job.operation.id
                let task: Task<Void, Never> = Task { [runner] in
                    let result: VolumeStepResult = await runner.run(job) { progress in
                        self.progressByOperation.withLock { $0[id] = progress }
                    }
                    progressByOperation.withLock { $0[id] = nil }
                    workers[id] = nil
                    table.finish(id, result)
                    reportSoon()
                }
                workers[id] = (job.operation, task)
            }
        }
    }

    /// Lets only the target of a move read a volume, and its final pass only once the tasks have stopped.
    func offer(_ request: VolumeTransfer.Request, to caller: ObjectID) async throws(SwarmError) -> VolumeTransfer.Offer
    {
        // The target may have heard of the phase first.
        for attempt in 0..<50 {
            let move: VolumeOperation? = orders.outgoing.first { $0.id == request.operation && $0.node == caller }
            if let move, request.pass == .first || move.phase == .finishing {
                return try await runner.offer(request, in: move)
            }
            if attempt == 0 { reportSoon() }
            await context.clock.sleep(for: .milliseconds(20))
        }
        throw SwarmError(.unavailable, "\(context.facts.hostname) has no order to send volume \(request.volume) there")
    }
}
