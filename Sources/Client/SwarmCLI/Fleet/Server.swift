import Glibc
import HostSystem
import SwarmClient
import SwarmCore

/// A machine that swarmctl manages over ssh: its package, and its daemon's API.
struct Server: Sendable {
    /// The node label that holds `[USER@]HOST[:PORT]`.
    static let addressLabel: String = "com.swarmd.ssh"
    private static let commandTimeout: Duration = .seconds(180)
    private static let installationTimeout: Duration = .seconds(1800)

    let address: String
    let client: EngineClient
    private let session: SSHSession
    private let console: Console

    /// Logs out when `body` ends.
    static func with<Value>(
        _ address: String, _ console: Console, _ body: (Server) async throws -> Value
    ) async throws -> Value {
        let server: Server = try Server(address, console)
        let result: Result<Value, any Error>
        do { result = .success(try await body(server)) } catch { result = .failure(error) }
        await server.client.shutDown()
        await server.session.close()
        return try result.get()
    }

    private init(_ text: String, _ console: Console) throws(SwarmError) {
        (address, self.console) = (String(text.trimmingPrefix("ssh://")), console)
        var destination: SSHDestination = try SSHDestination(address)
        (destination.allowsPrompts, destination.preference) = (console.isInputTerminal, .onlySwarmd)
        var host: EngineHost = try EngineHost("ssh://" + address)
        session = try SSHSession(destination)
        host.transport = .ssh(session.destination)
        client = try EngineClient(host: host)
    }

    func report(_ step: String) {
        console.print("\(address): \(step)")
        console.flush()
    }

    /// Waits for an installation that an earlier command has started.
    func inspect(for package: DebianPackage) async throws(SwarmError) -> ServerState {
        let state: ServerState = ServerState(try await run(ServerScripts.inspect(for: package)))
        guard state.isInstalling else { return state }
        report("waiting for the installation in progress")
        try await followInstallation()
        return ServerState(try await run(ServerScripts.inspect(for: package)))
    }

    /// Nil if the daemon does not answer.
    func membership() async -> EngineInfo.Swarm? {
        await Deadline.value(within: Self.commandTimeout) { try? await client.info().swarm } ?? nil
    }

    /// Nil removes the marker.
    func set(_ marker: ServerScripts.Marker, to text: String?) async throws(SwarmError) {
        let command: String = text == nil ? "rm -f" : "install -D -m 644 /dev/stdin"
        try await session.run(
            "\(command) \(marker.path)", input: .bytes(Array((text ?? "").utf8)),
            timeout: Self.commandTimeout)
    }

    /// `confirm` runs after the upload, which may be slow, and can still prevent the installation.
    func install(
        _ package: DebianPackage, addsManagerPrograms: Bool = false, confirm: () async throws -> Void = {}
    ) async throws {
        // The remote end of an interrupted upload may still be writing its own file.
        let name: String = "upload-\(UInt32.random(in: .min ... .max))"
        let bytes: Int = try await upload(package.path, as: name)
        try await confirm()
        report("installing swarmd \(package.version)")
        try await run(
            ServerScripts.startInstallation(upload: name, bytes: bytes, addsManagerPrograms: addsManagerPrograms))
        do throws(SwarmError) {
            try await followInstallation()
        } catch {
            throw CommandFailure("\(error.message)\nThe installation continues on the server.")
        }
        try await run(ServerScripts.installationErrors)
    }

    private func followInstallation() async throws(SwarmError) {
        let deadline: ContinuousClock.Instant = .now + Self.installationTimeout
        var progress = InstallationProgress()
        while !progress.hasEnded {
            guard .now < deadline else {
                throw SwarmError(.deadlineExceeded, "apt has not finished: see \(ServerScripts.directory)/log there")
            }
            let output: String = try await run(ServerScripts.progress(afterLine: progress.lineCount))
            for line in progress.read(output) { report("apt: " + line) }
        }
    }

    /// Returns the file's size.
    private func upload(_ path: String, as name: String) async throws(SwarmError) -> Int {
        let file: CInt = try TextFile.open(path)
        defer { close(file) }
        let size: Int = lseek(file, 0, SEEK_END)
        lseek(file, 0, SEEK_SET)
        report("uploading \(Size.human(Int64(size)))")
        // ssh reads through a copy of this descriptor, so its offset is the progress.
        let progress: Task<Void, any Error> = Task {
            while true {
                try await Task.sleep(for: .seconds(5))
                report("uploaded \(lseek(file, 0, SEEK_CUR) * 100 / max(size, 1))%")
            }
        }
        defer { progress.cancel() }
        try await session.run(
            "install -D -m 644 /dev/stdin \(ServerScripts.directory)/\(name)", input: .descriptor(file),
            timeout: Self.installationTimeout)
        return size
    }

    @discardableResult
    private func run(_ script: String, timeout: Duration = commandTimeout) async throws(SwarmError) -> String {
        // The braces make the shell read all of the script first, so one that is cut off does nothing.
        try await session.run("sh -s", input: .bytes(Array("{\n\(script)\n} </dev/null\n".utf8)), timeout: timeout)
    }
}
