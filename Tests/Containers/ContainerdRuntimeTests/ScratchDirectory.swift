import Foundation
import Glibc

/// A temporary directory for one test.
final class ScratchDirectory: Sendable {
    let path = "/tmp/swarm-scratch-\(getpid())-\(UInt32.random(in: 0 ... .max))"

    init() throws { try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// Runs a shell script in the directory and returns its output, with errors, on one line.
    @discardableResult
    func shell(_ script: String) -> String {
        guard let pipe = popen("cd \(path) && { \(script)\n} 2>&1", "r") else { return "no shell" }
        defer { pclose(pipe) }
        var output: [UInt8] = []
        while case let byte = fgetc(pipe), byte != EOF { output.append(UInt8(byte)) }
        return String(decoding: output, as: UTF8.self).split(separator: "\n").joined(separator: " ")
    }
}
