import BuildPlanning
import FoundationEssentials
import SwarmClient
import SwarmCore
import SwarmModel

/// Builds `Compose/tunnel` on the manager.
enum TunnelImage {
    static let name: String = "swarmd-tunnel:latest"

    static func isBuilt(_ image: String) -> Bool {
        ImageReference(image)?.repository == ImageReference(name)?.repository
    }

    /// The image is named by its digest, so that other nodes fetch it and the swarm keeps a second copy.
    static func build(_ invocation: Invocation, pullsBase: Bool) async throws -> ImageUpdate.Target {
        let folder: String = FileManager.default.temporaryDirectory.path + "/swarmctl-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for (path, text) in invocation.templateFiles() where path.hasPrefix("tunnel/") {
            try Data(text.utf8).write(to: URL(fileURLWithPath: folder + String(path.dropFirst("tunnel".count))))
        }
        var build: BuildClient = BuildClient(context: folder, options: BuildOptions())
        (build.options.names, build.options.pulls) = ([name], pullsBase)
        let console: Console = invocation.console
        let digest: String
        do {
            digest = try await build.run(invocation.client, isQuiet: invocation.isOn("quiet"), console) {
                console.writeError(bytes: Array($0.utf8))
            }.digest
        } catch {
            throw CommandFailure(
                "cannot build the tunnel's image: \(FleetWait.text(of: error))\nBuild it elsewhere, and give --image.")
        }
        let architecture: String? = try await invocation.client.json("/version")["Arch"]?.text
        return ImageUpdate.Target(
            image: "\(name)@\(digest)", platforms: architecture.map { [Platform(architecture: $0, os: "linux")] })
    }
}
