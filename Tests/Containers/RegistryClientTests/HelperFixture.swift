import Foundation

/// A directory with a `config.json` and a program `docker-credential-test`.
final class HelperFixture: Sendable {
    let directory = FileManager.default.temporaryDirectory.path + "/helper-\(UUID().uuidString)"
    var configuration: String { directory + "/config.json" }
    var environment: [String: String] { ["PATH": "\(directory):/usr/bin:/bin", "HOME": directory] }
    /// What the helper has written to `$HOME/log`.
    var log: String { (try? String(contentsOfFile: directory + "/log", encoding: .utf8)) ?? "" }

    init(configuration: String = #"{"credsStore":"test"}"#, script: String = "exit 1") throws {
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try Data(configuration.utf8).write(to: URL(filePath: self.configuration))
        let program = directory + "/docker-credential-test"
        try Data("#!/bin/sh\n\(script)\n".utf8).write(to: URL(filePath: program))
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }
}
