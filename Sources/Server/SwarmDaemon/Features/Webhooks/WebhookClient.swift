import AsyncHTTPClient
import Events
import HostSystem
import LibCrypto
import Logging
import NIOHTTP1
import SwarmCore

/// Signs a message and posts it once.
actor WebhookClient {
    private static let timeout: Duration = .seconds(15)

    private let settings: WebhookSettings
    private let url: String
    private let exchange: HTTPExchange
    private let logger: Logger
    private var secrets: WebhookSecrets

    /// Nil if the webhook is off.
    init?(_ configuration: DaemonConfiguration, logger: Logger) throws(SwarmError) {
        guard let url = configuration.webhook.url else { return nil }
        (settings, self.url, self.logger) = (configuration.webhook, url, logger)
        secrets = try configuration.webhook.readSecrets()
        exchange = HTTPExchange(proxy: configuration.registries.proxy)
    }

    /// Returns the outcome, and the receiver's answer or the error in words.
    func send(_ message: WebhookMessage, at time: Timestamp) async -> (WebhookQueue.Outcome, String) {
        // Read each time, so that a new secret needs no restart.
        do { secrets = try settings.readSecrets() } catch {
            logger.warning("signing with the previous webhook secret", metadata: ["error": "\(error)"])
        }
        let headers: [(String, String)] = secrets.headers(for: message, at: time) {
            HMACSHA256.authenticate($0, key: $1)
        }
        do {
            let response: HTTPClientResponse = try await Deadline.run(within: Self.timeout, "the receiver") {
                () async throws(SwarmError) in try await self.post(message.body, headers: HTTPHeaders(headers))
            }
            let (status, wait) = (response.status.code, RetryAfter.demanded(by: response.headers, now: time))
            return (WebhookQueue.Outcome(status: status, retryAfter: wait), "status \(status)")
        } catch {
            let origin: String = WebhookSettings.origin(of: url) ?? ""
            return (.failed(retryAfter: nil), error.description.replacing(url.prefix { $0 != "?" }, with: origin))
        }
    }

    private func post(_ json: [UInt8], headers: HTTPHeaders) async throws(SwarmError) -> HTTPClientResponse {
        do throws(TransferFailure) {
            let response: HTTPClientResponse = try await exchange.sendWithoutRedirects(
                .POST, url, headers: headers, content: .document(json, type: "application/json"))
            // A connection can be used again only after its response has been read.
            _ = try? await HTTPExchange.collect(response, limit: 64 << 10, what: "")
            return response
        } catch {
            throw error.error
        }
    }
}
