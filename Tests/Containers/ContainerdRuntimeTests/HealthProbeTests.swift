import Execution
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct HealthProbeTests {
    /// Port 1 passes, 2 fails, 3 cannot be probed, and any other never answers.
    private struct Prober: NetworkProbing {
        func run(_ check: ProbeCheck, at location: ProbeTarget.Location) async -> ProbeOutcome {
            if check == .tcp(port: 2) { return .failed("refused") }
            if check == .tcp(port: 3) { return .inconclusive("too many open files") }
            if check != .tcp(port: 1) { try? await Task.sleep(for: .seconds(600)) }
            return .passed
        }

        func sockets(in namespace: String?, of processes: [Int]) async -> [BoundSocket]? { nil }
    }

    private func outcome(_ ports: UInt16..., timeout: Duration = .seconds(60)) async -> CheckOutcome {
        await Prober().outcome(
            of: ports.map { .tcp(port: $0) }, at: .container(id: "c", namespace: nil, addresses: []), timeout: timeout)
    }

    @Test func `all probes must pass in time, and the node's fault is not the task's`() async {
        #expect(await outcome(1) == .exited(CommandResult(exitCode: 0, output: "tcp 1: passed")))
        #expect(await outcome(1, 2, 4) == .exited(CommandResult(exitCode: 1, output: "tcp 2: refused")))
        #expect(await outcome(3) == .unknown("too many open files"))
        #expect(await outcome(4, timeout: .milliseconds(10)) == .timedOut)
    }
}
