import EngineHTTP
import Foundation
import Logging
import NIOHTTP1
import NIOSSL
import SwarmModel
import Testing

/// Real listeners on a temporary socket and on loopback, with curl as the client.
@Suite(.timeLimit(.minutes(1))) final class PrincipalTests: Sendable {
    private let directory = "/tmp/swarmd-principal-\(UUID().uuidString)"
    /// A loopback address of this process's own, so that concurrent runs do not share a port.
    private let host = "127.\(64 + (getpid() >> 16)).\(getpid() >> 8 & 255).\(getpid() & 255)"

    init() throws { try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true) }
    deinit { try? FileManager.default.removeItem(atPath: directory) }

    /// Runs a command in the test's directory, on a thread that may block, and returns its output.
    @discardableResult
    private func shell(_ command: String) async -> String {
        await withCheckedContinuation { continuation in
            Thread.detachNewThread { [directory] in
                if let pipe = popen("cd \(directory) && (\(command)) >output 2>&1", "r") { pclose(pipe) }
                continuation.resume(
                    returning: (try? String(contentsOfFile: directory + "/output", encoding: .utf8)) ?? "")
            }
        }
    }

    /// The principal that the listener gives to a request by curl.
    private func caller(at address: Listener.Address, tls: NIOSSLContext? = nil, curl: String) async throws -> String {
        var router = Router(versions: APIVersion(1, 24)...APIVersion(1, 50))
        router.on(.GET, "/who", access: .admin) { .json(.ok, "\($0.principal)") }
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let listener = Listener(address, tls: tls, router: router, commonHeaders: [], logger: logger)
        let (listening, started) = AsyncStream<Void>.makeStream()
        let server = Task {
            defer { started.finish() }
            try await listener.run { started.finish() }
        }
        for await _ in listening {}
        let output = await shell("curl -sS --noproxy '*' -m 30 \(curl)/who")
        server.cancel()
        try await server.value
        return output
    }

    @Test func `a client on a Unix socket is known by its user`() async throws {
        let address = Listener.Address.unix(path: directory + "/socket", mode: 0o600, group: nil)
        let caller = try await caller(at: address, curl: "--unix-socket socket http://localhost")
        #expect(caller.hasPrefix("user \(getuid()) (process "))
    }

    @Test func `a client without TLS is known by its address`() async throws {
        let caller = try await caller(at: .tcp(host: host, port: 12375), curl: "http://\(host):12375")
        #expect(caller.hasPrefix("the client at ") && caller.contains("127."))
    }

    @Test func `a TLS client is known by its certificate's common name`() async throws {
        let request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
        await shell(
            """
            \(request) -subj /CN=ca -keyout ca.key -out ca.pem &&
            \(request) -subj /CN=server -addext subjectAltName=IP:\(host) -keyout server.key -out server.pem &&
            \(request) -subj /CN=deploy-bot -CA ca.pem -CAkey ca.key -keyout client.key -out client.pem
            """)
        var settings = TLSConfiguration.makeServerConfiguration(
            certificateChain: try NIOSSLCertificate.fromPEMFile(directory + "/server.pem").map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: directory + "/server.key", format: .pem)))
        settings.trustRoots = .file(directory + "/ca.pem")
        settings.certificateVerification = .noHostnameVerification
        let caller = try await caller(
            at: .tcp(host: host, port: 12376), tls: try NIOSSLContext(configuration: settings),
            curl: "--cacert server.pem --cert client.pem --key client.key https://\(host):12376")
        #expect(caller.hasPrefix("certificate \"deploy-bot\" at "))
    }
}
