package import SwarmCore

/// The keys that sign messages as Standard Webhooks 1.0.0 specifies. There are several while one replaces another.
package struct WebhookSecrets: Sendable {
    package static let maximumFileBytes: Int = 4096
    private static let maximumCount: Int = 4
    private static let keyBytes: ClosedRange<Int> = 24...64
    private static let prefix: String = "whsec_"

    private let keys: [[UInt8]]

    /// Reads one secret from each line. Errors do not contain the text.
    package init(parsing text: String) throws(SwarmError) {
        let words: [Substring] = text.split(whereSeparator: \.isWhitespace)
        keys = words.compactMap { word in
            guard word.hasPrefix(Self.prefix), let key = Base64.decode(Array(word.utf8.dropFirst(Self.prefix.count)))
            else { return nil }
            return Self.keyBytes.contains(key.count) ? key : nil
        }
        guard keys.count == words.count, (1...Self.maximumCount).contains(keys.count) else {
            throw SwarmError(
                .invalidArgument,
                "it must have 1 to \(Self.maximumCount) lines, each whsec_ and 24 to 64 bytes in Base64. Create one "
                    + "with: echo \"whsec_$(openssl rand -base64 32)\"")
        }
    }

    /// The headers of one attempt. `hmac` computes HMAC-SHA256.
    package func headers(
        for message: WebhookMessage, at time: Timestamp, hmac: (_ content: [UInt8], _ key: [UInt8]) -> [UInt8]
    ) -> [(String, String)] {
        let content: [UInt8] = Array("\(message.id).\(time.seconds).".utf8) + message.body
        let signatures: [String] = keys.map { "v1," + Base64.string(hmac(content, $0)) }
        return [
            ("webhook-id", message.id), ("webhook-timestamp", String(time.seconds)),
            ("webhook-signature", signatures.joined(separator: " ")),
        ]
    }
}
