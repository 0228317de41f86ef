import FoundationEssentials
import SwarmCore

/// The parameter `filters`, as moby's `daemon/internal/filters` reads it.
enum QueryFilters {
    /// Reads `{"name":{"web":true}}` or `{"name":["web"]}`. A filter without values is kept, so that its name is seen.
    static func parse(_ text: String) throws(SwarmError) -> [String: [String]] {
        guard !text.isEmpty, text != "null" else { return [:] }
        guard let parsed = try? JSONDecoder().decode([String: Values].self, from: Data(text.utf8)) else {
            throw SwarmError(.invalidArgument, "invalid filter: \(text)")
        }
        return parsed.mapValues(\.texts)
    }

    /// What a filter such as `dangling` asks for; nil when it is not given.
    static func truth(_ key: String, in filters: [String: [String]]) throws(SwarmError) -> Bool? {
        guard let texts = filters[key] else { return nil }
        let words: Set<String> = Set(texts.map { $0.lowercased() })
        if words.isSubset(of: ["1", "true"]) { return true }
        if words.isSubset(of: ["0", "false"]) { return false }
        throw SwarmError(.invalidArgument, "invalid filter '\(key)=[\(texts.joined(separator: " "))]'")
    }

    /// The values of a filter such as `role`, in lower case. An empty one is no condition; nil when none is left.
    static func words(
        _ key: String, in filters: [String: [String]], among known: [String]
    ) throws(SwarmError) -> [String]? {
        let texts: [String] = (filters[key] ?? []).filter { !$0.isEmpty }
        for text in texts where !known.contains(text.lowercased()) {
            throw SwarmError(.unknown, "Invalid \(key) filter: '\(text)'")
        }
        return texts.isEmpty ? nil : texts.map { $0.lowercased() }
    }

    private struct Values: Decodable {
        let texts: [String]

        init(from decoder: any Decoder) throws {
            let container = try decoder.singleValueContainer()
            if container.decodeNil() {
                texts = []
            } else if let list = try? container.decode([String].self) {
                texts = list
            } else {
                // The object is a set. Dropping a key whose value is false would make a prune remove more.
                texts = try container.decode([String: Bool].self).keys.sorted()
            }
        }
    }
}
