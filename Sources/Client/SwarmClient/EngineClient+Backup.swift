package import APITypes
import AsyncHTTPClient
import NIOCore
import NIOHTTP1
package import SwarmCore

/// The routes behind `swarm backup` and `swarm restore`.
extension EngineClient {
    /// More than the largest backup that a daemon writes.
    private static let backupBytesMax = 2 << 30

    /// Returns the encrypted file, and whether it was taken without a quorum.
    package func backup(passphrase: [UInt8]) async throws(SwarmError) -> (file: [UInt8], mayLag: Bool) {
        let response = try await open(.post, "/swarmd/backup", [:], headers: [Self.header(passphrase)])
        do {
            let file = try await response.body.collect(upTo: Self.backupBytesMax)
            return (Array(buffer: file), response.headers.first(name: "X-Swarmd-May-Lag") == "true")
        } catch {
            throw SwarmError(.unavailable, "failed to receive the backup from \(host)", cause: "\(error)")
        }
    }

    /// Has the daemon send the encrypted file to a backup target.
    package func backup(to target: String, passphrase: [UInt8]) async throws(SwarmError) -> SwarmBackupUpload {
        try Self.decode(
            try await bytes(.post, "/swarmd/backup/upload", ["target": target], headers: [Self.header(passphrase)]))
    }

    package func restore(from file: FileBytes, passphrase: [UInt8], _ query: Query) async throws(SwarmError)
        -> JSONValue
    {
        let response = try await open(
            .post, "/swarmd/restore", query,
            headers: [Self.header(passphrase), ("Content-Type", "application/octet-stream")],
            body: .stream(file, length: .unknown))
        return try JSONValue(parsing: try await collect(response))
    }

    private static func header(_ passphrase: [UInt8]) -> (String, String) {
        ("X-Swarmd-Passphrase", Base64.string(passphrase))
    }
}
