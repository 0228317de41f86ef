import Foundation
import LogDrivers
import Logging
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

/// Delivery to real collectors is in the scenario `log-drivers.sh`. Here the collector is always down.
@Suite(.timeLimit(.minutes(1))) struct LogForwardingTests {
    private let scratch: ScratchDirectory

    init() throws { scratch = try ScratchDirectory() }

    private func forwarders(_ limits: LogForwarders.Limits) -> LogForwarders {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return LogForwarders(directory: scratch.path, limits: limits, logger: logger)
    }

    private func runAndRemove(_ id: String, in forwarders: LogForwarders, text: String?) throws {
        let options = ["syslog-address": "unixgram://\(scratch.path)/absent"]
        let envelope = try LogEnvelope(driver: .syslog, options: options, origin: LogOrigin(hostname: "node"))
        let log = try forwarders.start(envelope, containerID: id)
        if let text { LogFileTests.append(log, text) }
        forwarders.containerWasRemoved(id)
    }

    private func wait(forBuffers names: String) async throws {
        while scratch.shell("ls") != names { try await Task.sleep(for: .milliseconds(20)) }
    }

    @Test func `the oldest buffers of removed containers are discarded by count and by size`() async throws {
        let forwarders = forwarders(.init(buffers: 2, bytes: 10_000))
        defer { forwarders.shutdown(removesBuffers: true) }
        try runAndRemove("empty", in: forwarders, text: nil)
        try await wait(forBuffers: "")
        for id in ["a", "b", "c"] { try runAndRemove(id, in: forwarders, text: "line") }
        #expect(scratch.shell("ls") == "b c")
        try runAndRemove("d", in: forwarders, text: String(repeating: "x", count: 12_000))
        #expect(scratch.shell("ls") == "d")
    }

    @Test func `a restart keeps the buffer of a removed container until it expires`() async throws {
        let first = forwarders(.init())
        try runAndRemove("a", in: first, text: "line")
        first.shutdown(removesBuffers: false)
        scratch.shell("mkdir corrupt")
        let second = forwarders(.init())
        second.recoverBuffers()
        #expect(scratch.shell("ls") == "a")
        second.shutdown(removesBuffers: false)
        forwarders(.init(age: .zero)).recoverBuffers()
        try await wait(forBuffers: "")
    }
}
