import SwarmClient
import SwarmCore
import Testing

@testable import SwarmCLI

@Suite struct PolicyChangeTests {
    private let stored = #"{"Level":"restricted","MemoryBytes":1073741824,"Shared":["network:a","secret:b"]}"#

    private func changed(_ words: String...) throws -> String {
        var policy = PolicyChange(try JSONValue(parsing: Array(stored.utf8)))
        try policy.apply(try FlagParser(PolicyChange.flags, interspersed: true).parse(words))
        return try JSONValue(encoding: policy).compact
    }

    @Test func `values that no flag names stay`() throws {
        #expect(try changed() == stored)
        #expect(
            try changed("--cpus", "1.5") == stored.replacing(#""Shared""#, with: #""NanoCPUs":1500000000,"Shared""#))
    }

    @Test func `values can be removed`() throws {
        let result = try changed("--level", "inherit", "--memory", "0", "--unshare", "secret:b", "--allow", "host-port")
        #expect(result == #"{"Allowed":["host-port"],"Shared":["network:a"]}"#)
    }

    @Test func `removing an entry that is not there fails`() {
        #expect(throws: CommandFailure.self) { try changed("--unshare", "secret:c") }
    }
}
