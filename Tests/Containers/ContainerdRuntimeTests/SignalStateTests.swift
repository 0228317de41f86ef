import Glibc
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct SignalStateTests {
    private static let none = "0000000000000000"

    /// A signal set of a process, as `/proc/PID/status` shows it.
    private static func signals(_ field: String, in status: String?) -> String? {
        status?.split(separator: "\n").first { $0.hasPrefix(field) }.map { String($0.suffix(16)) }
    }

    private static func execStatus(in id: String, _ runtime: ContainerdRuntimeService) async throws -> String {
        String(decoding: try await runtime.execute(id, ["cat", "/proc/self/status"]).output, as: UTF8.self)
    }

    @Test func `no signal is blocked or ignored in a container or an exec`() async throws {
        try await withRuntime { runtime, _ in
            let own = try await runtime.run(request(["cat", "/proc/self/status"])).output.joined(separator: "\n")
            for status in [own, try await Self.execStatus(in: runtime.sleeper(), runtime)] {
                #expect(Self.signals("SigBlk", in: status) == Self.none)
                #expect(Self.signals("SigIgn", in: status) == Self.none)
            }
        }
    }
}
