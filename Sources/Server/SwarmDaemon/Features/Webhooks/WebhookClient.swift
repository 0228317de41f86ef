import Events
import FoundationEssentials
import LibCrypto
import Logging
import RegistryClient
import SwarmCore

/// Signs a message and posts it once.
actor WebhookClient {
    private static let timeout: Duration = .seconds(15)

    private let settings: WebhookSettings
    private let url: String
    private let endpoint: Webhook
    private let logger: Logger
    private var secrets: WebhookSecrets

    /// Nil if the webhook is off.
    init?(_ configuration: DaemonConfiguration, logger: Logger) throws(SwarmError) {
        guard let url = configuration.webhook.url else { return nil }
        (settings, self.url, self.logger) = (configuration.webhook, url, logger)
        secrets = try configuration.webhook.readSecrets()
        let network: RegistrySettings = try configuration.registries.settings(
            insecure: [], environment: ProcessInfo.processInfo.environment, logger: logger)
        endpoint = Webhook(url: url, bearerToken: nil, settings: network)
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
            let answer: Webhook.Answer = try await Deadline.run(within: Self.timeout, "the receiver") {
                [endpoint] () async throws(SwarmError) in
                try await endpoint.notify(message.body, headers: headers, at: time)
            }
            return (
                WebhookQueue.Outcome(status: answer.status, retryAfter: answer.retryAfter), "status \(answer.status)"
            )
        } catch {
            let origin: String = WebhookSettings.origin(of: url) ?? ""
            return (.failed(retryAfter: nil), error.description.replacing(url.prefix { $0 != "?" }, with: origin))
        }
    }
}
