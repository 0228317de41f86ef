import Events
import FoundationEssentials
import SwarmCore

/// The daemon's settings for the event webhook.
struct WebhookSettings: FeatureSettings {
    /// Nil turns the webhook off.
    var url: String?
    var secretFile: String?
    /// Empty means all events.
    var filters: [WebhookFilter] = []

    static let rows: [DaemonSetting] = [
        DaemonSetting("webhook-url", .value("URL"), "Post cluster events to this URL; set it on every manager") {
            // The URL may hold a token, so the error leaves it out.
            guard $1.text.isEmpty || origin(of: $1.text) != nil else {
                throw SwarmError(
                    .invalidArgument,
                    "\($1.variable) in \($1.place): must be an http:// or https:// URL without a user name")
            }
            $0.webhook.url = $1.nonEmpty
        },
        DaemonSetting("webhook-secret-file", .value("FILE"), "File with the whsec_ secret that signs the events") {
            $0.webhook.secretFile = $1.nonEmpty
        },
        DaemonSetting(
            "webhook-events", .value("FILTER"), "Events to post, such as node,service.update; can be repeated",
            default: "all"
        ) {
            let filters: [WebhookFilter] = $1.words.compactMap(WebhookFilter.init)
            guard filters.count == $1.words.count || $1.text == "all" else {
                throw $1.invalid(
                    "a list of TYPE[.ACTION][:ATTRIBUTE=VALUE], with the types "
                        + "\(WebhookFilter.types.joined(separator: ", ")) and actions such as create, update, remove")
            }
            $1.add(filters, to: &$0.webhook.filters)
        },
    ]

    /// The URL's scheme, host and port, which are safe to log.
    static func origin(of text: String) -> String? {
        guard let url = URL(string: text), let scheme = url.scheme, ["http", "https"].contains(scheme),
            let host = url.host(), !host.isEmpty, url.user() == nil, (1...65535).contains(url.port ?? 1)
        else { return nil }
        return "\(scheme)://\(host)\(url.port.map { ":\($0)" } ?? "")"
    }

    func readSecrets() throws(SwarmError) -> WebhookSecrets {
        guard let secretFile else {
            throw SwarmError(
                .invalidArgument, "--webhook-url needs --webhook-secret-file, because all events are signed")
        }
        do {
            let size: UInt? = try FileManager.default.attributesOfItem(atPath: secretFile)[.size] as? UInt
            guard size ?? 0 <= WebhookSecrets.maximumFileBytes else {
                throw SwarmError(.invalidArgument, "it is larger than \(WebhookSecrets.maximumFileBytes) bytes")
            }
            guard let data = FileManager.default.contents(atPath: secretFile) else {
                throw CocoaError(.fileReadUnknown)
            }
            return try WebhookSecrets(parsing: UserText(Array(data), name: secretFile).text)
        } catch {
            let reason: String = (error as? SwarmError)?.message ?? "it is missing or cannot be read"
            throw SwarmError(.invalidArgument, "cannot use the webhook's secret file \(secretFile): \(reason)")
        }
    }
}

extension DaemonConfiguration {
    var webhook: WebhookSettings {
        get { features[] }
        set { features[] = newValue }
    }
}
