import Foundation
import SwarmCLI
import SwarmClient
import SwarmCore
import Testing

@Suite struct ContextSelectionTests {
    private func select(
        _ words: [String] = [], _ environment: [String: String] = [:], onSwarmdHost: Bool = false,
        bySwarmctl: Bool = false
    ) throws -> ContextSelection {
        let flags = try FlagParser(SwarmCommand.root.flags).parse(words)
        return try ContextSelection(flags: flags, environment: environment, isSwarmdHost: onSwarmdHost) {
            ContextStore.Current(name: "current", isSelectedBySwarmctl: bySwarmctl)
        }
    }

    @Test func `flags come before the host variables, then DOCKER_CONTEXT, then the current context`() throws {
        let both = ["DOCKER_HOST": "tcp://h", "DOCKER_CONTEXT": "variable"]
        #expect(try select(["-c", "flag"], both).context == "flag")
        #expect(try select(["-H", "tcp://h"], ["DOCKER_CONTEXT": "variable"]).context == "default")
        #expect(try select([], both).context == "default")
        #expect(try select([], ["SWARM_HOST": "tcp://h"]).context == "default")
        #expect(try select([], ["DOCKER_HOST": "", "DOCKER_CONTEXT": "variable"]).context == "variable")
        #expect(try select([], ["DOCKER_CONTEXT": ""]).context == "current")
        #expect(throws: SwarmError.self) { try select(["-c", "flag", "-H", "tcp://h"]) }
    }

    @Test func `a swarmd host follows the current context only if swarmctl selected it`() throws {
        let ignored = try select(onSwarmdHost: true)
        #expect(ignored.context == "default")
        #expect(ignored.note?.contains("swarmctl context use current") == true)
        #expect(try select(onSwarmdHost: true, bySwarmctl: true).context == "current")
        #expect(try select([], ["DOCKER_CONTEXT": "variable"], onSwarmdHost: true).context == "variable")
    }
}

@Suite final class ContextStoreTests {
    private let directory = FileManager.default.temporaryDirectory.path + "/contexts-\(UUID().uuidString)"
    private var store: ContextStore { ContextStore(environment: ["DOCKER_CONFIG": directory]) }
    /// Docker names a context's directories by the SHA-256 of its name, here "bb".
    private let hash = "3b64db95cb55c763391c707108489ae18b4112d783300de38e033b4c98c3deaf"

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    private func write(_ path: String, _ text: String) throws {
        let url = URL(filePath: "\(directory)/\(path)")
        try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: url)
    }

    private func read(_ path: String) throws -> String {
        try String(contentsOfFile: "\(directory)/\(path)", encoding: .utf8)
    }

    private func run(_ words: String...) async -> Int32 {
        let console = Console(output: Discarded.descriptor, errors: Discarded.descriptor)
        return await SwarmCommand.run(["context"] + words, console: console, environment: ["DOCKER_CONFIG": directory])
    }

    private func writeMetadata(skipsVerification: Bool) throws {
        try write(
            "contexts/meta/\(hash)/meta.json",
            #"{"Name":"bb","Metadata":{"Other":1},"Endpoints":{"kubernetes":{},"#
                + #""docker":{"Host":"tcp://h:2376","SkipTLSVerify":\#(skipsVerification)}}}"#)
    }

    @Test func `the TLS files decide how the server is verified`() throws {
        try writeMetadata(skipsVerification: false)
        #expect(try store.host(of: "bb").security == nil)
        for file in ["cert", "key"] { try write("contexts/tls/\(hash)/docker/\(file).pem", file) }
        let security = try #require(try store.host(of: "bb").security)
        #expect(security.usesSystemRoots && security.authority == nil)
        #expect(security.key == "\(directory)/contexts/tls/\(hash)/docker/key.pem")
        try write("contexts/tls/\(hash)/docker/ca.pem", "ca")
        #expect(try store.host(of: "bb").security?.authority?.hasSuffix("ca.pem") == true)
        try writeMetadata(skipsVerification: true)
        let unverified = try #require(try store.host(of: "bb").security)
        #expect(!unverified.usesSystemRoots && unverified.authority == nil)
    }

    @Test func `update and use keep other programs' data`() async throws {
        try writeMetadata(skipsVerification: false)
        try write("config.json", "\u{feff}{\"auths\": {\"r\": {}},\r\n\"plugins\": {\"buildx\": {\"a\": \"b\"}}}")
        #expect(await run("update", "bb", "--docker", "host=ssh://new") == 0)
        #expect(await run("use", "bb") == 0)
        #expect(try store.host(of: "bb").description == "ssh://new")
        #expect(try store.current() == ContextStore.Current(name: "bb", isSelectedBySwarmctl: true))
        let metadata = try read("contexts/meta/\(hash)/meta.json")
        #expect(metadata.contains(#""Other":1"#) && metadata.contains("kubernetes"))
        #expect(await run("rm", "bb") == 1)
        #expect(await run("rm", "--force", "bb") == 0)
        #expect(
            try JSONValue(parsing: Array(read("config.json").utf8)).compact
                == #"{"auths":{"r":{}},"plugins":{"buildx":{"a":"b"}}}"#)
    }

    @Test func `a missing current context can be replaced, and a corrupt configuration is not overwritten`()
        async throws
    {
        try write("config.json", #"{"currentContext":"gone","plugins":{"swarmctl":{"context":"gone"}}}"#)
        #expect(await run("ls") == 0)
        #expect(await run("use", "default") == 0)
        #expect(try store.current() == nil)
        try write("config.json", "{")
        #expect(await run("use", "default") == 1)
        #expect(try read("config.json") == "{")
    }

    @Test(arguments: [
        ("../x", "host=tcp://h"), ("default", "host=tcp://h"), ("aa", "host=h"), ("aa", "hots=tcp://h"),
        ("aa", "host=tcp://h,ca=/missing.pem"), ("aa", "host=tcp://h,skip-tls-verify=maybe"), ("aa", "from=missing"),
    ])
    func `an invalid context writes nothing`(name: String, endpoint: String) async {
        #expect(await run("create", name, "--docker", endpoint) == 1)
        #expect(!FileManager.default.fileExists(atPath: directory))
    }

    @Test func `an archive holds the whole context, and a truncated one is rejected`() throws {
        var context = DockerContext(name: "aa", host: "tcp://h")
        context.tlsFiles = ["key.pem": [UInt8](repeating: 65, count: 700)]
        let archive = try ContextArchive.encode(context)
        let decoded = try ContextArchive.decode(archive)
        #expect(decoded.document == context.document && decoded.tlsFiles == context.tlsFiles)
        #expect(throws: SwarmError.self) { try ContextArchive.decode(Array(archive.prefix(1600))) }
    }
}
