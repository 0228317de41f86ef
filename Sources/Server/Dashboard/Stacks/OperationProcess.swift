import APITypes
import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

/// The `swarmctl` process of one operation. It gets nothing of the daemon's environment but the path of its libraries.
final class OperationProcess: Sendable {
    private static let maximumReportBytes: Int = 4 << 20

    let child: ChildProcess
    private let channel: Int32

    init(socket: String, token: String) throws(SwarmError) {
        let own: String = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
        let folder: String = String(own[..<(own.lastIndex(of: "/") ?? own.startIndex)])
        guard let path = Program.find("swarmctl", in: [folder] + Program.systemDirectories) else {
            throw SwarmError(
                .unavailable, "this manager has no swarmctl, which runs deployments: install it beside swarmd")
        }
        var ends: [Int32] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw SwarmError(.unavailable, "cannot create a socket for swarmctl: \(SystemError(errno))")
        }
        defer { close(ends[1]) }
        var environment: [String] = ["SWARMCTL_TOKEN=" + token, "HOME=/nonexistent", "SWIFT_BACKTRACE=enable=no"]
        if let libraries = ProcessInfo.processInfo.environment["LD_LIBRARY_PATH"] {
            environment.append("LD_LIBRARY_PATH=" + libraries)
        }
        var program = Program(
            path, ["-H", "unix://" + socket, "system", OperationOrder.verb], environment: environment)
        (program.input, program.hasOwnSession) = (.descriptor(ends[1]), true)
        do { child = try program.start() } catch {
            close(ends[0])
            throw SwarmError(.unavailable, "cannot start \(path): \(error.reason)")
        }
        channel = ends[0]
    }

    deinit { close(channel) }

    /// Blocks until the process has ended, and returns its report.
    func run(_ order: OperationOrder, output: ([UInt8]) -> Void) -> JSONValue {
        write(order)
        while case let bytes = child.read(), !bytes.isEmpty { output(bytes) }
        var (report, buffer): ([UInt8], [UInt8]) = ([], [UInt8](repeating: 0, count: 64 << 10))
        while report.count <= Self.maximumReportBytes {
            let count: Int = unsafe read(channel, &buffer, 64 << 10)
            if count > 0 { report += buffer[..<count] } else if count == 0 || errno != EINTR { break }
        }
        let signal: Int32 = (child.wait(timeout: .seconds(1), output: .keepFirst(0)).status ?? 0) & 0x7f
        if let whole = try? JSONValue(parsing: report) { return whole }
        let reason: String =
            switch signal {
            case _ where report.count > Self.maximumReportBytes:
                "its result is larger than \(Self.maximumReportBytes) bytes, so use swarmctl"
            case SIGALRM: "it took more than \(order.action.timeoutSeconds) s"
            case SIGINT: "it was stopped"
            case SIGKILL: "it was killed, as happens when the manager lacks memory"
            case 0: "swarmctl gave no result. It must be of the same release as swarmd"
            default: "swarmctl ended with signal \(signal)"
            }
        let advice: String = order.action.changesSwarm ? ". What it has done stays: repeat it to continue" : ""
        return ["Error": .string("the operation did not finish: " + reason + advice)]
    }

    /// A process that does not read the order gives no report, which is where the failure shows.
    private func write(_ order: OperationOrder) {
        var rest: Data = (try? JSONEncoder().encode(order)) ?? Data()
        while !rest.isEmpty {
            let count: Int = unsafe rest.withUnsafeBytes {
                unsafe send(channel, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            if count >= 0 { rest = rest.dropFirst(count) } else if errno != EINTR { break }
        }
        shutdown(channel, Int32(SHUT_WR))
    }
}
