import CLinux
import Glibc
import SwarmCore
import Synchronization

/// Learns from the kernel which containers write through their mounts.
///
/// It watches a container's own mount, so it does not see what others write to the same folder. The watch of a mount
/// ends with the first write, or with the mount.
final class WriteWatch: Sendable {
    struct Mark: Sendable {
        var container: String
        /// The mount's path in the container.
        var path: String
        /// Files that were modified until then are not the container's work.
        var since: Timestamp
    }

    private struct State {
        /// The key is the kernel's ID of the mount.
        var marks: [Int: Mark] = [:]
        var written: [String: Set<String>] = [:]
        /// The containers whose writes ``takeWriters()`` has yet to return.
        var writers: Set<String> = []
    }

    /// A container that keeps opening files must not hold a reader for ever.
    private static let eventsMax: Int = 20_000

    /// It is negative if the kernel has no fanotify.
    let descriptor: Int32
    private let state = Mutex(State())
    /// A reader that finds no event knows that all earlier ones have been handled.
    private let reading = Mutex(())

    init() { descriptor = clinux_write_watch_open() }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// Watches the mount at `place` below a container's `root`, and returns whether it could. It may block.
    func add(_ mark: Mark, at place: String, in root: String) -> Bool {
        let file: Int32 = unsafe clinux_open_beneath(root, place, ContainerTree.pathOnly, 0)
        guard file >= 0 else { return false }
        defer { close(file) }
        guard let mount = Self.mountID(of: file) else { return false }
        state.withLock { $0.marks[mount] = mark }
        return clinux_write_watch_mark(descriptor, file, true) == 0
    }

    /// Handles the events that wait. It may block.
    func read() {
        reading.withLock { _ in
            for _ in 0..<Self.eventsMax where descriptor >= 0 {
                var isModified: Bool = false
                let file: Int32 = unsafe clinux_write_watch_next(descriptor, &isModified)
                if file >= 0 {
                    handle(file, isModified: isModified)
                    close(file)
                } else if errno == EAGAIN {
                    return
                }
            }
        }
    }

    func writtenPaths(of container: String) -> Set<String> { state.withLock { $0.written[container] ?? [] } }

    /// Returns the containers that have begun to write to a mount since the last call.
    func takeWriters() -> Set<String> { state.withLock { exchange(&$0.writers, with: []) } }

    func forget(_ container: String) {
        state.withLock { state in
            state.marks = state.marks.filter { $0.value.container != container }
            state.written[container] = nil
        }
    }

    private func handle(_ file: Int32, isModified: Bool) {
        var status = stat()
        guard unsafe fstat(file, &status) == 0, status.isRegularFile, let mount = Self.mountID(of: file) else { return }
        let isOver: Bool = state.withLock { state in
            guard let mark = state.marks[mount] else { return true }
            // Creating a file, and writing to a mapped one, show only in its time.
            guard isModified || status.isModified(after: mark.since) else { return false }
            state.marks[mount] = nil
            state.written[mark.container, default: []].insert(mark.path)
            state.writers.insert(mark.container)
            return true
        }
        if isOver { _ = clinux_write_watch_mark(descriptor, file, false) }
    }

    private static func mountID(of file: Int32) -> Int? {
        let lines: [Substring] = TextFile.read("/proc/self/fdinfo/\(file)")?.split(separator: "\n") ?? []
        return lines.first { $0.hasPrefix("mnt_id:") }?.split(separator: "\t").last.flatMap { Int($0) }
    }
}
