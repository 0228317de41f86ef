import SwarmCore
import Synchronization
import Testing

@testable import ContainerdRuntime

@Suite struct TagLookupTests {
    @Test func `the timeout follows the registry's last lookup`() {
        let timeouts = TagLookupTimeouts()
        #expect(timeouts.next(answered: true, elapsed: .seconds(1)) == .seconds(3))
        #expect(timeouts.next(answered: true, elapsed: .seconds(5)) == .seconds(10))
        #expect(timeouts.next(answered: true, elapsed: .seconds(20)) == .milliseconds(500))
        #expect(timeouts.next(answered: false, elapsed: .milliseconds(1)) == .seconds(3))
        #expect(timeouts.next(answered: false, elapsed: .seconds(15)) == .milliseconds(500))
    }

    @Test func `a finished lookup is not reused`() async {
        let lookups = TagLookups(timeouts: TagLookupTimeouts(normal: .seconds(30)))
        #expect(await lookups.digest("a", registry: "r") { "one" } == .success("one"))
        #expect(await lookups.digest("a", registry: "r") { "two" } == .success("two"))
    }

    @Test func `an outage that another request has met shortens the first lookup`() async {
        let lookups = TagLookups(timeouts: TagLookupTimeouts(unresponsive: .milliseconds(5)))
        await lookups.record("r", answered: false, elapsed: .seconds(15))
        let outcome = await lookups.digest("a", registry: "r") {
            try? await Task.sleep(for: .seconds(600))
            return "late"
        }
        let error = #expect(throws: SwarmError.self) { try outcome.get() }
        #expect(error?.message == "r did not answer within 5ms")
    }

    @Test func `tasks share a lookup that hangs, and later lookups get the short timeout`() async {
        let lookups = TagLookups(timeouts: TagLookupTimeouts(normal: .milliseconds(50), unresponsive: .milliseconds(5)))
        let (starts, started) = AsyncStream.makeStream(of: String.self)
        let count = Atomic(0)
        let failure: @Sendable (String) async -> String? = { key in
            let outcome = await lookups.digest(key, registry: "r") {
                count.add(1, ordering: .relaxed)
                started.yield(key)
                try? await Task.sleep(for: .seconds(600))
                return "late"
            }
            guard case .failure(let error) = outcome else { return nil }
            return error.message
        }
        await withTaskGroup { group in
            for _ in 0..<20 { group.addTask { await failure("a") } }
            for await message in group { #expect(message == "r did not answer within 50ms") }
        }
        #expect(await failure("a") == "r did not answer within 50ms")
        #expect(await failure("b") == "r did not answer within 5ms")
        for await _ in starts.prefix(2) {}
        let total = count.load(ordering: .relaxed)
        #expect(total == 2)
    }
}
