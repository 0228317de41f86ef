import ContainerdAPI
import GRPCCore
import Glibc
import SwarmCore
import SwiftProtobuf

/// A health check or readiness command that was in progress when the previous daemon ended.
struct LeftoverExec: Sendable, Hashable {
    /// The FIFOs of an exec are named `PREFIX-ID-STREAM`.
    static let checkPrefix: String = "check"
    static let clientPrefix: String = "exec"
    private static let gracePeriod: Duration = .seconds(30)

    let containerID: String
    let execID: String

    /// Removes the FIFOs of all earlier execs below `directory`, and returns the checks among them.
    ///
    /// A shim that is starting an exec waits 30 s for a reader of these FIFOs, and answers no call meanwhile.
    static func releasePipes(in directory: String) -> Set<LeftoverExec> {
        var checks: Set<LeftoverExec> = []
        for container in (try? Directory.names(in: directory)) ?? [] {
            for name in (try? Directory.names(in: "\(directory)/\(container)")) ?? [] {
                let parts: [String] = name.split(separator: "-").map(String.init)
                guard parts.count == 3, [checkPrefix, clientPrefix].contains(parts[0]) else { continue }
                let path: String = "\(directory)/\(container)/\(name)"
                // Opening wakes a shim that waits already. One that comes later fails on the missing file.
                let reader: Int32 = unsafe open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
                unsafe unlink(path)
                if reader >= 0 { closeLater(reader) }
                if parts[0] == checkPrefix { checks.insert(LeftoverExec(containerID: container, execID: parts[1])) }
            }
        }
        return checks
    }

    /// A shim opens a FIFO in two steps. One that is between them no longer needs the name, but still needs a reader.
    private static func closeLater(_ reader: Int32) {
        Task {
            try? await Task.sleep(for: gracePeriod)
            close(reader)
        }
    }

    /// Lets the check finish or kills it, and deletes it from its shim. What fails here goes with the container.
    func remove(using client: ContainerdClient) async {
        if await outlasts(Self.gracePeriod, client) {
            await client.signalExec(execID, in: containerID, SIGKILL)
            _ = await outlasts(.seconds(5), client)
        }
        await client.deleteExec(execID, in: containerID)
    }

    private func outlasts(_ timeout: Duration, _ client: ContainerdClient) async -> Bool {
        do throws(SwarmError) {
            try await containerd("Tasks.Wait") {
                _ = try await client.tasks.wait(
                    .with { ($0.containerID, $0.execID) = (containerID, execID) },
                    options: ContainerdClient.within(timeout))
            }
            return false
        } catch {
            return error.isUnanswered
        }
    }
}
