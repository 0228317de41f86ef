import FoundationEssentials

/// The rows of `Tests/tiers.txt`.
enum TierTable {
    static let rows: [(name: String, tier: String)] = {
        let text = (try? String(contentsOfFile: TidyTests.root + "/Tests/tiers.txt", encoding: .utf8)) ?? ""
        var tier = ""
        return text.split(separator: "\n").filter { !$0.hasPrefix("#") }.compactMap { line in
            guard line.hasPrefix("[") else { return (String(line), tier) }
            tier = String(line.dropFirst().dropLast())
            return nil
        }
    }()

    static func tier(of name: String) -> String? { rows.first { $0.name == name }?.tier }
}
