import SwarmCore

/// A `RUN` instruction. Its encoding is part of its key in the cache.
package struct RunStep: Sendable, Encodable {
    /// Where a here-document that begins with `#!` is mounted.
    package static let scriptFolder: String = "/dev/pipes"
    private static let proxyNames: Set<String> = ["http_proxy", "https_proxy", "ftp_proxy", "no_proxy", "all_proxy"]

    package enum Network: String, Sendable, Encodable { case `default`, none, host }

    package struct Script: Sendable, Encodable {
        package var name: String
        package var content: String
    }

    package private(set) var command: [String]
    package let variables: [String: String]
    package let user: String
    package let directory: String
    package let mounts: [RunMount]
    package let network: Network
    /// The file that `command` names.
    package private(set) var script: Script?

    init(_ instruction: Instruction, in stage: StageReader) throws(SwarmError) {
        guard instruction.flag("security") ?? "sandbox" == "sandbox", instruction.flags["device"] == nil else {
            throw .invalid("--security=insecure and --device are not supported: steps get no privileges or devices")
        }
        guard let network = Network(rawValue: instruction.flag("network") ?? "default") else {
            throw .invalid("--network must be default, none or host")
        }
        self.network = network
        (variables, user, directory) = (stage.expansion.variables, stage.image.user, stage.absolute("."))
        mounts = try (instruction.flags["mount"] ?? []).map { text throws(SwarmError) in try RunMount(text, in: stage) }
        if let only = instruction.heredocs.first, only.marker.fields == instruction.arguments.fields {
            if only.lines.first?.utf8.starts(with: "#!".utf8) == true {
                let name = only.name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" } ? only.name : "script"
                (command, script) = (
                    stage.image.shell + [Self.scriptFolder + "/" + name], Script(name: name, content: only.content)
                )
            } else {
                command = stage.image.shell + [only.content]
            }
        } else {
            command = try stage.command(instruction.arguments + instruction.heredocs.map(\.written).joined())
        }
        guard !command.isEmpty else { throw .invalid("the command is empty") }
    }

    /// Whether a build argument has an effect without an `ARG`.
    static func isPredefined(_ name: String) -> Bool {
        proxyNames.contains(name.lowercased()) || name.hasPrefix("BUILDKIT_") || name == "SOURCE_DATE_EPOCH"
    }

    /// The proxies among the build's arguments, in both cases. Every step gets them, and the cache ignores them.
    package static func proxies(in arguments: [String: String]) -> [String: String] {
        arguments.sorted { $0.key < $1.key }.reduce(into: [:]) { found, argument in
            guard proxyNames.contains(argument.key.lowercased()), !argument.value.isEmpty else { return }
            (found[argument.key.lowercased()], found[argument.key.uppercased()]) = (argument.value, argument.value)
        }
    }
}
