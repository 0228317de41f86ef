import AsyncHTTPClient
import ClusterSecurity
import Edge
import HostSystem
import LibCrypto
import NIOHTTP1
import SwarmCore

/// Sends the daemon's own requests to the CA, through its proxies and always with a verified certificate.
struct ACMETransport: Sendable {
    enum Failure: Error {
        case refused(CARefusal)
        /// No usable response has arrived.
        case unreachable(String)
    }

    struct Reply: Sendable {
        var status: Int
        var headers: HTTPHeaders
        var bytes: [UInt8]
        var wait: Duration?

        var body: JSONValue { (try? JSONValue(parsing: bytes)) ?? .null }
    }

    private static let timeout: Duration = .seconds(30)
    private static let maximumBytes: Int = 256 << 10

    let settings: EdgeSettings
    let proxy: ProxySettings
    /// For the files of one order, or one round of questions. The caller removes it.
    let folder: String
    let now: @Sendable () -> Timestamp

    func send(_ method: HTTPMethod, _ url: String, _ body: JSONValue? = nil) async throws(Failure) -> Reply {
        let reply: Reply
        do throws(SwarmError) {
            reply = try await Deadline.run(within: Self.timeout, url) { () throws(SwarmError) in
                try await exchange(method, url, body)
            }
        } catch { throw .unreachable(error.message) }
        guard reply.status >= 300 else { return reply }
        let parts: [String] = ["type", "detail"].compactMap { reply.body[$0]?.text }
        let reason: String =
            parts.isEmpty ? String(decoding: reply.bytes, as: UTF8.self) : parts.joined(separator: " :: ")
        throw .refused(CARefusal(status: reply.status, url: url, reason: reason, wait: reply.wait))
    }

    private func exchange(_ method: HTTPMethod, _ url: String, _ body: JSONValue?) async throws(SwarmError) -> Reply {
        let server: Substring = URLParts(url).authority
        guard url.hasPrefix("https://"), !server.hasPrefix("."), let address = RegistryAddress(String(server)) else {
            throw SwarmError(.unavailable, "the CA's URLs need https:// and a host name or an IPv4 address")
        }
        if !settings.caCertificates.isEmpty {
            try StateDirectory.make("\(folder)/trust/\(address)")
            try ProtectedFile.replace("\(folder)/trust/\(address)/ca.crt", with: Array(settings.caCertificates.utf8))
        }
        let client: HTTPExchange = HTTPExchange(
            trust: TrustStore(directories: [folder + "/trust"]), proxy: proxy, isInsecure: { _ in false })
        let content: RequestContent? = body.map { .document(Array($0.compact.utf8), type: "application/jose+json") }
        do throws(TransferFailure) {
            let response: HTTPClientResponse = try await client.send(method, url, headers: [:], content: content)
            let bytes: [UInt8] = try await HTTPExchange.collect(response, limit: Self.maximumBytes, what: url)
            return Reply(
                status: Int(response.status.code), headers: response.headers, bytes: bytes,
                wait: RetryAfter.demanded(by: response.headers, now: now()))
        } catch { throw error.error }
    }
}

extension ACMETransport {
    init(_ settings: EdgeSettings, _ context: NodeContext) {
        self.init(
            settings: settings, proxy: context.configuration.registries.proxy,
            folder: Self.parent(context) + "/" + Hexadecimal.encode(SecureRandom.bytes(8)),
            now: { [clock = context.clock] in clock.timestamp() })
    }

    /// The directory exists only if a daemon has ordered since the machine started.
    static func removeLeftovers(_ context: NodeContext) { try? StateDirectory.remove(parent(context)) }

    private static func parent(_ context: NodeContext) -> String { context.configuration.runDirectory + "/lego" }

    func removeFolder() { try? StateDirectory.remove(folder) }
}
