import FoundationEssentials
import LogDrivers
import Logging
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

@_silgen_name("allocation_balance") private func allocationBalance() -> Int

@Suite struct LogArchiveMemoryTests {
    /// Its texts are too long to fit into a `String` without an allocation.
    private static func description(_ number: Int) -> StoredLog {
        func text(_ word: String) -> String { "\(word)-of-some-length-\(number)" }
        var log = StoredLog()
        (log.container, log.task, log.taskName) = (text("container"), text("task"), text("näme"))
        (log.service, log.serviceName, log.node) = (text("service"), text("web"), text("node"))
        log.stack = [nil, "", text("stack")][number % 3]
        (log.createdAt, log.bytes) = (Timestamp(nanoseconds: Int64(number)), number)
        return log
    }

    @Test func `the table returns what it was given, also after removals`() {
        var (table, logs) = (StoredLogTable(), (0..<12).map(Self.description))
        for log in logs { table.append(log) }
        #expect(Array(table) == logs)
        let removed = Set([0, 5, 6, 11].map { logs[$0].container })
        table.remove(containers: removed.union(["absent"]))
        logs.removeAll { removed.contains($0.container) }
        logs.append(Self.description(12))
        table.append(Self.description(12))
        #expect(Array(table) == logs)
        #expect(table.index(ofContainer: logs[3].container) == 3 && table.index(ofContainer: "container") == nil)
        #expect(table.usedBytes == logs.reduce(0) { $0 + $1.bytes })
    }

    /// Each such allocation would keep a page of the heap resident for as long as the log is kept.
    @Test func `a removed task leaves no allocation behind, and the oldest logs give way`() async throws {
        try await LogFileTests.withLog { (file, base) async throws in
            LogFileTests.append(file, "line")
            var limits = LogArchiveLimits()
            limits.count = 150
            let archive = LogArchive(dataDirectory: base, limits: limits, logger: Logger(label: "test"))
            func add(_ numbers: Range<Int>) {
                for number in numbers { archive.add(file, as: Self.description(number)) }
                archive.prune()
            }
            add(0..<10)
            let before = allocationBalance()
            add(10..<200)
            #expect(abs(allocationBalance() - before) < 50)
            #expect(archive.logs.map(\.container) == (50..<200).map { Self.description($0).container })
            #expect(try Directory.names(in: base + "/task-logs").count == 150)
        }
    }
}
