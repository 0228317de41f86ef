import ServiceLifecycle

/// Does something when its turn comes in a graceful shutdown. If the daemon fails instead, it does nothing.
struct StopAction: Service {
    private let action: @Sendable () async -> Void

    init(_ action: @escaping @Sendable () async -> Void) { self.action = action }

    func run() async throws {
        try await gracefulShutdown()
        await action()
    }
}

/// Runs jobs beside each other, and cancels them at shutdown.
///
/// It does not wait for them to end: a job may be blocked in containerd or the kernel, and holds nothing that must be
/// saved.
struct BackgroundJobs: Service {
    private let jobs: [@Sendable () async -> Void]

    init(_ jobs: [@Sendable () async -> Void]) { self.jobs = jobs }

    func run() async throws {
        let tasks = jobs.map { job in Task { await job() } }
        defer { for task in tasks { task.cancel() } }
        try await gracefulShutdown()
    }
}
