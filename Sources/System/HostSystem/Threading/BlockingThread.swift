import CLinux
import Glibc
import SwarmCore
import Synchronization

/// One thread of its own for calls that block: an actor that returns it as its executor never holds up the
/// cooperative pool, which has as many threads as the machine has cores.
package final class BlockingThread: SerialExecutor, TaskExecutor {
    private let inbox = Inbox()

    /// - Parameter niceness: from 0 to 19; the more, the more others go first (nice(2), for this thread alone).
    package init(niceness: Int32 = 0) {
        // A job keeps its actor alive and the actor its executor, so the executor outlives every job.
        let isStarted = PosixThread.detach { [inbox, unowned self] in
            // On Linux of the calling thread, and not of the whole process.
            if niceness > 0 { _ = nice(niceness) }
            while let jobs = inbox.take() {
                for job in jobs {
                    unsafe job.runSynchronously(
                        isolatedTo: asUnownedSerialExecutor(), taskExecutor: asUnownedTaskExecutor())
                }
            }
        }
        precondition(isStarted, "pthread_create failed: the machine has no thread left")
    }

    deinit { inbox.close() }

    package func enqueue(_ job: consuming ExecutorJob) { inbox.append(UnownedJob(job)) }

    /// Returns once the thread has had no job for so long; for one caller at a time.
    ///
    /// It costs nothing while the thread is busy, whereas each `Task.sleep` of a loop that looks wakes three threads.
    package func idle(for pause: Duration) async {
        await withCheckedContinuation { inbox.watch(IdleWatcher(pause: pause, continuation: $0)) }
    }

    private struct IdleWatcher {
        let pause: Duration
        let continuation: CheckedContinuation<Void, Never>
    }

    /// Jobs in the order they came, and the way to wake the one thread that waits for them.
    private final class Inbox: Sendable {
        private let shared = Mutex<(jobs: [UnownedJob], isClosed: Bool)>(([], false))
        private let watcher = Mutex<IdleWatcher?>(nil)
        private let wakeUp = WakeUp()

        func watch(_ new: IdleWatcher) {
            let former = watcher.withLock { exchange(&$0, with: new) }
            precondition(former == nil, "two wait for one thread to be idle")
            wakeUp.post()
        }

        func append(_ job: UnownedJob) {
            shared.withLock { $0.jobs.append(job) }
            wakeUp.post()
        }

        func close() {
            shared.withLock { $0.isClosed = true }
            wakeUp.post()
        }

        /// The jobs that are there, once there are any; nil when closed and empty.
        func take() -> [UnownedJob]? {
            while true {
                let (jobs, isClosed) = shared.withLock { state in
                    defer { state.jobs = [] }
                    return (state.jobs, state.isClosed)
                }
                if !jobs.isEmpty { return jobs }
                if isClosed { return nil }
                if let pause = watcher.withLock({ $0?.pause }) {
                    if !wakeUp.wait(upTo: pause) { watcher.withLock { $0.take() }?.continuation.resume() }
                } else {
                    wakeUp.wait()
                }
            }
        }
    }
}

/// A POSIX semaphore at a stable address.
///
/// `@unchecked Sendable`: `sem_post` and `sem_wait` are made for being called from several threads.
@safe package final class WakeUp: @unchecked Sendable {
    private let semaphore: UnsafeMutablePointer<sem_t>

    package init() {
        unsafe semaphore = .allocate(capacity: 1)
        unsafe sem_init(semaphore, 0, 0)
    }

    deinit {
        unsafe sem_destroy(semaphore)
        unsafe semaphore.deallocate()
    }

    package func post() { unsafe sem_post(semaphore) }
    package func wait() { while unsafe sem_wait(semaphore) != 0 && errno == EINTR {} }

    /// - Returns: false when the time has passed.
    func wait(upTo limit: Duration) -> Bool { unsafe clinux_semaphore_wait(semaphore, limit.wholeNanoseconds) }
}
