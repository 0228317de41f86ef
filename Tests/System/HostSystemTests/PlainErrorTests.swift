import Foundation
import HostSystem
import NIOCore
import SwarmCore
import Testing

@Suite struct PlainErrorTests {
    private func text(of work: () throws -> Void) -> String {
        do { try work() } catch { return "\(error)" }
        return ""
    }

    @Test func `libraries' errors print without their functions and types`() {
        let taken = IOError(errnoCode: EADDRINUSE, reason: "bind(descriptor:ptr:bytes:)")
        #expect(text { throw taken } == "address already in use")
        #expect(text { _ = try Data(contentsOf: URL(filePath: "/nonexistent/a")) } == "no such file or directory")
        #expect(text { _ = try JSONDecoder().decode([Int].self, from: Data("{}".utf8)) } == "expected a list")
        #expect(text { throw CancellationError() } == "the operation was cancelled")
        #expect(text { throw SwarmError(.unknown, "what", cause: "why") } == "what: why")
    }
}
