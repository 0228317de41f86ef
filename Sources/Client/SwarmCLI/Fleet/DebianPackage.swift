import HostSystem
package import SwarmCore

/// The package file that `node add` and `swarm upgrade` install.
package struct DebianPackage: Sendable {
    static let flag: Flag = Flag("package", .string, "The swarmd package (.deb) to install (required)").offering(.files)

    let path: String
    /// Holds only characters that need no quoting in a shell's single quotes.
    let version: String
    let architecture: String

    /// `fields` are the package's name, version and architecture, with spaces between them.
    package init(path: String, fields: String) throws(SwarmError) {
        let words: [String] = fields.split(separator: " ").map(String.init)
        guard words.count == 3, words[0] == "swarmd", words[1].isAlphanumeric(or: ".+-~:")
        else { throw SwarmError(.invalidArgument, "\(path) is not a package of swarmd. Scripts/package builds one") }
        (self.path, version, architecture) = (path, words[1], words[2])
    }

    init(_ invocation: Invocation) throws(SwarmError) {
        guard let path = invocation.flag("package"), !path.isEmpty else {
            throw SwarmError(.invalidArgument, "--package is required: name a downloaded or built .deb file of swarmd")
        }
        guard LocalFile.isPlain(path) == true else {
            throw SwarmError(.notFound, "the package \(path) does not exist or is not a file")
        }
        let format: String = "--showformat=${Package} ${Version} ${Architecture}"
        try self.init(path: path, fields: try Self.read(path, [format, "--show"], output: .captured))
        // Unpacking finds a truncated download.
        _ = try Self.read(path, ["--fsys-tarfile"], output: .null)
    }

    private static func read(_ path: String, _ options: [String], output: Program.Output) throws(SwarmError) -> String {
        var program: Program = Program("dpkg-deb", options + ["--", path], environment: nil)
        (program.output, program.errors) = (output, .captured)
        let outcome: ChildProcess.Outcome
        do { outcome = try program.start().wait(timeout: .seconds(300), output: .keepFirst(1024)) } catch {
            throw SwarmError(.failedPrecondition, "failed to run dpkg-deb on \(path): \(error.reason). Install dpkg")
        }
        guard outcome.succeeded else {
            throw SwarmError(
                .invalidArgument,
                "\(path) is damaged or not a package. Copy or build it again.\n\(outcome.text.trimmed)")
        }
        return outcome.text
    }
}
