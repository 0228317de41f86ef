import BuildPlanning
import Ports
import SwarmCore

/// An image's configuration after the `--change` values of an import or a commit.
struct ChangedConfiguration: Sendable {
    private(set) var configuration: ImageConfiguration
    /// What `ONBUILD` stored. Only builds read it, so `ImageConfiguration` has no such member.
    private var triggers: JSONValue?

    init(_ changes: [String], to base: ImageConfiguration = ImageConfiguration()) throws(SwarmError) {
        configuration = base
        guard !changes.isEmpty else { return }
        var document = try ImageDocument(try ImageService.encode(["config": base]))
        do throws(SwarmError) { document = try document.applying(changes) } catch {
            throw SwarmError(.invalidArgument, "cannot apply the changes", cause: error.description)
        }
        let file: JSONValue = try ImageService.decode(document.encoded, "configuration")
        let config: JSONValue = file["config"] ?? [:]
        configuration = try ImageService.decode(Array(config.compact.utf8), "configuration")
        triggers = config["OnBuild"]
        // Docker's rule: an image that would run nothing keeps the container's command.
        if configuration.entrypoint == nil, configuration.cmd == nil { configuration.cmd = base.cmd }
    }

    /// The bytes of `file`, whose `config` is this configuration.
    func encode(_ file: ImageFile) throws(SwarmError) -> [UInt8] {
        let bytes: [UInt8] = try ImageService.encode(file)
        guard let triggers else { return bytes }
        var whole: JSONValue = try ImageService.decode(bytes, "configuration")
        whole["config"]?["OnBuild"] = triggers
        return Array(whole.sortedByKey.compact.utf8)
    }
}
