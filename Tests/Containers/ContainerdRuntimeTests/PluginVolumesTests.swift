import FoundationEssentials
import Logging
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

/// A plugin in memory, which spells its fields in lower case as some real ones do.
private actor FakePlugin: PluginTransport {
    var volumes: Set<String> = []
    var mounts: Set<String> = []
    private var isDown = false
    private var refused: Set<String> = []

    func set(isDown: Bool = false, refusing methods: Set<String> = []) { (self.isDown, refused) = (isDown, methods) }

    private struct Body: Decodable {
        var name: String?
        var id: String?

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case id = "ID"
        }
    }

    func post(
        _ method: String, body: [UInt8], to address: PluginAddress, timeout: Duration
    ) throws(SwarmError) -> (status: Int, body: [UInt8]) {
        guard !isDown else { throw SwarmError(.unavailable, "connection refused") }
        let request = try? JSONDecoder().decode(Body.self, from: Data(body))
        let (name, id, verb) = (request?.name ?? "", request?.id ?? "", String(method.split(separator: ".")[1]))
        // As Go's encoding/json writes nil.
        var answer = verb == "Create" ? "null\n" : "{}"
        switch verb {
        case _ where refused.contains(verb): return (500, Array(#"{"Err": "hunter2 is wrong"}"#.utf8))
        case "Activate": answer = #"{"implements": ["VolumeDriver"]}"#
        case "Capabilities": answer = #"{"capabilities": {"scope": "global"}}"#
        case "Create": volumes.insert(name)
        case "Remove": volumes.remove(name)
        case "Get": answer = volumes.contains(name) ? #"{"volume": {"name": "\#(name)"}}"# : #"{"err": "missing"}"#
        case "List": answer = #"{"volumes": [\#(volumes.map { #"{"name": "\#($0)"}"# }.joined(separator: ","))]}"#
        case "Mount": answer = mounts.insert(id).inserted ? #"{"mountpoint": "/mnt/\#(name)"}"# : #"{"err": "twice"}"#
        case "Unmount": mounts.remove(id)
        default: return (404, [])
        }
        return (200, Array(answer.utf8))
    }
}

@Suite final class PluginVolumesTests {
    private let directory = "/tmp/plugin-volumes-\(UUID())"
    private let plugin = FakePlugin()

    init() throws {
        try FileManager.default.createDirectory(atPath: directory + "/specs", withIntermediateDirectories: true)
        try write("disks.spec", "unix:///run/disks.sock\r\n")
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    private func write(_ name: String, _ text: String) throws {
        try Data(text.utf8).write(to: URL(filePath: "\(directory)/specs/\(name)"))
    }

    private var directories: PluginDirectories {
        PluginDirectories(sockets: directory + "/sockets", specifications: [directory + "/specs"])
    }

    /// What a daemon has after it has started.
    private func start(data: String = "data") -> PluginVolumes {
        PluginVolumes(
            directory: "\(directory)/\(data)",
            registry: PluginRegistry(directories: directories, transport: plugin, startupWait: .zero),
            logger: Logger(label: "test"))
    }

    private func startWithMount() async throws -> PluginVolumes {
        let volumes = start()
        _ = try await volumes.create("db", driver: "disks", options: ["size": "1"], labels: ["team": "a"])
        #expect(try await volumes.mount("db", for: "one") == "/mnt/db")
        return volumes
    }

    @Test func `spec files name a socket or a URL`() throws {
        try write(
            "net.json", #"{"Name": "net", "Addr": "https://storage.example:8443/", "TLSConfig": {"CAFile": "/c"}}"#)
        try write("bad.spec", "storage.example")
        #expect(directories.names() == ["bad", "disks", "net"])
        #expect(try directories.address(of: "disks")?.endpoint == .socket("/run/disks.sock"))
        #expect(try directories.address(of: "net")?.endpoint == .url("https://storage.example:8443"))
        #expect(try directories.address(of: "net")?.tls?.authority == "/c")
        #expect(try directories.address(of: "../specs/disks") == nil)
        #expect(throws: SwarmError.self) { try self.directories.address(of: "bad") }
    }

    @Test func `a mount is undone after a restart, once its container is gone and the plugin is back`() async throws {
        _ = try await startWithMount()
        let volumes = start()
        await volumes.unmountUnused { _ in true }
        await plugin.set(isDown: true)
        for _ in 0..<5 { await volumes.unmountUnused { _ in false } }
        #expect(await plugin.mounts == ["one"])
        await plugin.set()
        await volumes.unmountUnused { _ in false }
        #expect(await plugin.mounts.isEmpty)
    }

    @Test func `a container mounts its volume again after a restart`() async throws {
        _ = try await startWithMount()
        #expect(try await start().mount("db", for: "one") == "/mnt/db")
    }

    @Test func `a volume is not forgotten while its plugin is down`() async throws {
        _ = try await startWithMount()
        await plugin.set(isDown: true)
        let volumes = start()
        #expect(await volumes.list().map(\.labels) == [["team": "a"]])
        #expect(await volumes.find("db")?.driver == "disks")
        await #expect(throws: SwarmError.self) { try await volumes.remove("db", driver: "disks", force: false) }
        try await volumes.remove("db", driver: "disks", force: true)
        #expect(await volumes.list().isEmpty)
    }

    @Test func `another node finds the volume and does not create it again`() async throws {
        _ = try await startWithMount()
        await plugin.set(refusing: ["Create"])
        let other = start(data: "other")
        #expect(await other.find("db")?.scope == "global")
        #expect(try await other.create("db", driver: "disks:latest", options: nil, labels: [:]).driver == "disks")
    }

    @Test func `a plugin's error does not show a password`() async {
        await plugin.set(refusing: ["Create"])
        let volumes = start()
        let error = await #expect(throws: SwarmError.self) {
            try await volumes.create("db", driver: "disks", options: ["password": "hunter2"], labels: [:])
        }
        #expect(error?.message == "volume plugin disks: VolumeDriver.Create db: [hidden] is wrong")
        #expect(await volumes.list().isEmpty)
    }
}
