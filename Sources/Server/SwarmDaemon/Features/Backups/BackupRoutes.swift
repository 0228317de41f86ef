import APITypes
import ClusterSecurity
import DockerAPI
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmNode
import Synchronization

/// `POST /swarmd/backup` and `/swarmd/backup/upload`, `GET /swarmd/backup/schedule` and `POST /swarmd/restore`.
final class BackupRoutes: Sendable {
    /// Holds the passphrase in Base64. A header keeps it out of URLs, which proxies log.
    static let passphraseHeader = "X-Swarmd-Passphrase"
    /// Each operation holds several copies of the encoded store in memory.
    private static let concurrentOperationsMax = 4

    private let backups: Backups
    private let schedule: ScheduledBackups
    private let uploads: SwarmBackupUploads
    private let operations = Mutex(0)

    init(_ backups: Backups, _ schedule: ScheduledBackups, _ uploads: SwarmBackupUploads) {
        (self.backups, self.schedule, self.uploads) = (backups, schedule, uploads)
    }

    func add(to router: inout Router) {
        router.on(.POST, "/swarmd/backup", access: .admin) { request in
            try await self.limited { try await self.backUp(request) }
        }
        router.on(.POST, "/swarmd/backup/upload", access: .admin) { request in
            let (passphrase, target) = (try Self.passphrase(of: request), request.value("target") ?? "")
            return try await self.limited { try .report(await self.uploads.send(to: target, passphrase)) }
        }
        router.on(.GET, "/swarmd/backup/schedule", access: .admin) { _ in
            var status = await self.schedule.status
            status.target = await self.uploads.status
            return try .report(status)
        }
        router.on(.POST, "/swarmd/restore", access: .admin) { request in
            try await self.limited { try await self.restore(from: request) }
        }
    }

    private func backUp(_ request: Request) async throws -> Response {
        let passphrase = try Self.passphrase(of: request)
        let input = try await backups.input()
        let body = try await BackupWorker.run { ByteBuffer(bytes: try input.content().encrypted(with: passphrase)) }
        let headers: HTTPHeaders = [
            "Content-Type": "application/octet-stream", "X-Swarmd-May-Lag": String(input.confirmed == nil),
        ]
        return Response(.ok, headers: headers, body: .bytes(body))
    }

    private func restore(from request: Request) async throws -> Response {
        let passphrase = try Self.passphrase(of: request)
        let body = try await request.body.collectBytes(upTo: BackupFile.byteCountMax)
        let backup = try await BackupWorker.run { try BackupFile(decrypting: Array(buffer: body), with: passphrase) }
        var node = SwarmInitialization(
            listenAddress: request.value("listenAddr") ?? "0.0.0.0:2377",
            advertiseAddress: request.value("advertiseAddr") ?? "")
        node.dataPathAddress = request.value("dataPathAddr") ?? ""
        node.availability = request.value("availability") ?? ""
        return try .report(await backups.restore(backup, node, isForced: request.flag("force")))
    }

    private static func passphrase(of request: Request) throws(SwarmError) -> Passphrase {
        guard let text = request.head.headers.first(name: passphraseHeader),
            let bytes = Base64.decode(Array(text.utf8))
        else { throw SwarmError(.invalidArgument, "the header \(passphraseHeader) must hold the passphrase in Base64") }
        return try Passphrase(bytes)
    }

    private func limited(_ body: () async throws -> Response) async throws -> Response {
        let count = operations.withLock {
            $0 += 1
            return $0
        }
        defer { operations.withLock { $0 -= 1 } }
        guard count <= Self.concurrentOperationsMax else {
            throw SwarmError(
                .unavailable, "\(Self.concurrentOperationsMax) backups or restores are running on this node. Try again")
        }
        return try await body()
    }
}
