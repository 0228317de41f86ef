import SwarmCore

/// The alert that a run's tasks receive.
package struct AlertInput: Sendable, Equatable, Codable {
    /// Every write of a job includes the alerts of all its runs.
    static let maximumBytes = 4096
    private static let maximumNameLength = 100
    private static let essentialKeys: Set<String> = ["status", "labels", "startsAt", "endsAt", "fingerprint"]

    private let json: String

    /// A long description must not prevent the response, so a large alert keeps only what identifies it.
    init(_ alert: JSONValue) throws(SwarmError) {
        var text: String = alert.compact
        if text.utf8.count > Self.maximumBytes {
            let kept: [JSONMember] = alert.members.filter { Self.essentialKeys.contains($0.key) }
            text = JSONValue.object(kept + [JSONMember("truncated", true)]).compact
        }
        guard text.utf8.count <= Self.maximumBytes else {
            throw SwarmError(
                .invalidArgument,
                "it has \(text.utf8.count) bytes without its annotations, and the limit is \(Self.maximumBytes). "
                    + "Use fewer or shorter labels")
        }
        json = text
    }

    /// The label `alertname`.
    package var name: String? {
        labels?["alertname"]?.text.map { String($0.unicodeScalars.prefix(Self.maximumNameLength)) }
    }

    /// Entries for a task's spec. A label that a variable cannot hold is only in the JSON.
    package var environment: [String] {
        let variables: [String] = (labels?.members ?? []).compactMap { label in
            guard label.key.isAlphanumeric(or: "_"),
                let value = label.value.text, !value.utf8.contains(0),
                // A leading combining mark would hide the separator from the code that splits entries.
                ("=" + value).first == "="
            else { return nil }
            return "SWARMD_ALERT_LABEL_\(label.key)=\(Self.escapingTemplates(value))"
        }
        let start: Timestamp? = (try? JSONValue(parsing: Array(json.utf8)))?["startsAt"]?.text.flatMap { Timestamp($0) }
        return ["SWARMD_ALERT=" + Self.escapingTemplates(json)] + variables
            + (start.map { ["SWARMD_ALERT_STARTS_AT=\($0)"] } ?? [])
    }

    private var labels: JSONValue? { (try? JSONValue(parsing: Array(json.utf8)))?["labels"] }

    /// Nodes expand a task's variables as Go templates. The result expands to exactly `text`.
    private static func escapingTemplates(_ text: String) -> String {
        let brace = UInt8(ascii: "{")
        guard zip(text.utf8, text.utf8.dropFirst()).contains(where: { $0 == brace && $1 == brace }) else { return text }
        let literal: [UInt8] = Array(#"{{"{"}}"#.utf8)
        return String(decoding: text.utf8.flatMap { $0 == brace ? literal : [$0] }, as: UTF8.self)
    }

    enum CodingKeys: String, CodingKey { case json = "JSON" }
}
