import CLinux
import Glibc
import HostSystem
import LogDrivers
import Ports
import Synchronization
import SwarmCore

/// One thread that moves every container's output from its pipes into bounded files.
///
/// The daemon runs one, and the keeper runs another while there is no daemon. Only one of them reads at a time.
///
/// `@unchecked Sendable`: the state is behind a lock.
package final class LogPump: @unchecked Sendable {
    private struct State {
        var sources: [Int32: OutputSource] = [:]
        /// The paths of the sources' pipes.
        var paths: Set<String> = []
        /// By container: the logs that ``takeOver`` has opened and nobody has claimed yet.
        var inherited: [String: LogFile] = [:]
        /// By container: its attached clients.
        var taps: [String: [OutputTap]] = [:]
        /// Not read until a slow client has caught up.
        var parked: Set<Int32> = []

        func isHeldUp(_ containerID: String) -> Bool { taps[containerID]?.contains { $0.isFull } == true }
    }

    private let state = Mutex(State())
    private let poll: Int32
    private let observer: (any OutputPipeObserver)?
    /// Used only under the lock.
    private var buffer = [UInt8](repeating: 0, count: 64 * 1024)
    /// Enough reads to empty a pipe of the largest default size, 1 MiB.
    private static let finalReadsMax = 16

    package init(observer: (any OutputPipeObserver)? = nil) {
        self.observer = observer
        poll = clinux_epoll_create()
        let isStarted = PosixThread.detach { self.run() }
        precondition(isStarted, "pthread_create failed: the host's thread limit is reached")
    }

    /// Reads one container's pipes until their writers are gone. A FIFO that is being read already is skipped.
    func add(_ pipes: [OutputPipe], to file: LogFile) {
        state.withLock { state in
            let new = pipes.filter { state.paths.insert($0.settings.path).inserted }.map { OutputSource($0, log: file) }
            for (source, unlogged) in zip(new, new.map { $0.recover() }) {
                file.sourceOpened()
                source.write(unlogged)
                state.sources[source.pipe.descriptor.number] = source
                observer?.pipeOpened(source.pipe)
                clinux_epoll_add(poll, source.pipe.descriptor.number)
            }
        }
    }

    func remove(containerID: String) {
        let taps = state.withLock { state in
            for source in state.sources.values where source.containerID == containerID {
                // Clients and collectors still get the last output of a container that is removed as soon as it ends.
                for _ in 0..<Self.finalReadsMax {
                    guard let count = move(from: source, state), count > 0 else { break }
                }
                end(source, &state)
            }
            state.inherited[containerID] = nil
            return state.taps.removeValue(forKey: containerID) ?? []
        }
        for tap in taps { tap.end() }
    }

    // MARK: Changing processes

    package var isIdle: Bool { state.withLock { $0.sources.isEmpty } }

    /// Continues where another process has stopped, or was killed.
    package func takeOver(_ pipes: [OutputPipe], allowsCompression: Bool) {
        for (id, pipes) in Dictionary(grouping: pipes, by: \.settings.containerID) {
            guard let log = pipes.first?.settings.log else {
                add(pipes, to: .nowhere)
                continue
            }
            if pipes.contains(where: { OutputJournal(pipePath: $0.settings.path)?.wasInterrupted == true }) {
                LogFileSet.removeIncompleteRecord(at: log.path)
            }
            let file = log.open(allowsCompression: allowsCompression)
            state.withLock { $0.inherited[id] = file }
            add(pipes, to: file)
        }
    }

    /// The log that ``takeOver`` has opened for the container. Its files must not be opened a second time.
    func claimLog(of containerID: String) -> LogFile? {
        state.withLock { $0.inherited.removeValue(forKey: containerID) }
    }

    /// Stops reading, and returns the pipes that have not ended.
    ///
    /// - Parameter hasSuccessor: whether lines that wait for their newline can be left in the journals.
    @discardableResult
    package func stop(hasSuccessor: Bool) -> [OutputPipe] {
        state.withLock { state in
            for (descriptor, source) in state.sources {
                clinux_epoll_remove(poll, descriptor)
                if !hasSuccessor || !source.hasJournal { source.writeUnfinishedLine() }
            }
            defer { (state.sources, state.paths, state.inherited, state.parked) = ([:], [], [:], []) }
            return state.sources.values.map(\.pipe)
        }
    }

    // MARK: Attached clients

    /// Output of the container from now on; may come before its pipes do.
    func attach(containerID: String) -> OutputTap {
        let tap = OutputTap(containerID: containerID)
        state.withLock { $0.taps[containerID, default: []].append(tap) }
        return tap
    }

    func detach(_ tap: OutputTap) {
        tap.end()
        state.withLock { state in
            let rest = (state.taps[tap.containerID] ?? []).filter { $0 !== tap }
            state.taps[tap.containerID] = rest.isEmpty ? nil : rest
        }
        resume(containerID: tap.containerID)
    }

    /// A client has taken bytes: the container goes on if it was held up.
    func resume(containerID: String) {
        state.withLock { state in
            guard !state.isHeldUp(containerID) else { return }
            for descriptor in state.parked where state.sources[descriptor]?.containerID == containerID {
                state.parked.remove(descriptor)
                clinux_epoll_add(poll, descriptor)
            }
        }
    }

    func taps(of containerID: String) -> [OutputTap] { state.withLock { $0.taps[containerID] ?? [] } }

    private func run() {
        var ready = [Int32](repeating: -1, count: 64)
        while true {
            let count = unsafe clinux_epoll_wait(poll, &ready, Int32(ready.count))
            guard count > 0 else { continue }
            for descriptor in ready.prefix(Int(count)) { drain(descriptor) }
        }
    }

    /// Looks and reads under the lock, as descriptors are closed under it: a number that was ready a moment ago may
    /// belong to somebody else by now, and reading it would take that one's bytes (it took containerd's answers).
    private func drain(_ descriptor: Int32) {
        let taps = state.withLock { state -> [OutputTap] in
            guard let source = state.sources[descriptor] else { return [] }
            guard !state.isHeldUp(source.containerID) else {
                clinux_epoll_remove(poll, descriptor)
                state.parked.insert(descriptor)
                return []
            }
            guard move(from: source, state) == nil else { return [] }
            end(source, &state)
            let isLast = !state.sources.values.contains { $0.containerID == source.containerID }
            return isLast ? state.taps.removeValue(forKey: source.containerID) ?? [] : []
        }
        for tap in taps { tap.end() }
    }

    /// Reads once. Returns the number of bytes, or nil at the end of the pipe.
    private func move(from source: OutputSource, _ state: State) -> Int? {
        let count = source.read(into: &buffer)
        guard let count, count > 0 else { return count }
        if let taps = state.taps[source.containerID] {
            // All clients share one copy.
            let bytes = Array(buffer.prefix(count))
            for tap in taps { tap.put(source.pipe.settings.stream, bytes) }
        }
        source.write(buffer.prefix(count))
        return count
    }

    private func end(_ source: OutputSource, _ state: inout State) {
        let descriptor = source.pipe.descriptor.number
        source.writeUnfinishedLine()
        // Closing the descriptor would not end the watch, because the keeper has a copy of it.
        clinux_epoll_remove(poll, descriptor)
        state.sources[descriptor] = nil
        state.paths.remove(source.pipe.settings.path)
        state.parked.remove(descriptor)
        observer?.pipeClosed(path: source.pipe.settings.path)
        source.log.sourceClosed()
    }
}
