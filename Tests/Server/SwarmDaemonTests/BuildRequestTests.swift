import BuildPlanning
import EngineHTTP
import NIOCore
import SwarmCore
import Synchronization
import Testing

@testable import SwarmDaemon

struct BuildRequestTests {
    private func warnings(_ query: String) -> [String] {
        let items = query.split(separator: "&").map { $0.split(separator: "=", omittingEmptySubsequences: false) }
        return BuildQuery(items: items.map { (String($0[0]), String($0[1])) }).warnings
    }

    private func body(_ parts: [String]) -> RequestBody {
        let rest = Mutex(parts[...])
        return RequestBody { rest.withLock { $0.popFirst() }.map { ByteBuffer(string: $0) } }
    }

    @Test(arguments: [
        "cachefrom=[]&cgroupparent=&cpuperiod=0&cpuquota=0&cpusetcpus=&cpushares=0&memswap=0&rm=1&ulimits=null",
        "q=False&nocache=False&rm=False&forcerm=False&pull=False",
    ])
    func `the defaults of Docker's clients cause no warning`(query: String) { #expect(warnings(query).isEmpty) }

    @Test(arguments: [#"cachefrom=["a"]"#, "cpusetcpus=0", "cpuquota=5000", "memswap=-1", "isolation=process", "rm=0"])
    func `a parameter without effect is named`(query: String) {
        #expect(warnings(query).map { $0.hasPrefix(query.prefix { $0 != "=" }) } == [true])
    }

    @Test func `the context starts after the secrets`() async throws {
        let read = try await BuildBody(body(["2 a\nx", "y\ncon", "text"]), hasSecrets: true)
        var context: [UInt8] = []
        for try await part in read.context { context += part }
        #expect(read.secrets.values == ["a": Array("xy".utf8)])
        #expect(context == Array("context".utf8))
        await #expect(throws: SwarmError.self) { _ = try await BuildBody(body(["2 a\nx"]), hasSecrets: true) }
    }
}
