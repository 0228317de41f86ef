import FoundationEssentials

/// The rows of `Tests/tiers.txt`.
enum TierTable {
    static let tiers = ["first", "all", "release"]

    static let rows: [(name: String, tier: String, mark: String?)] = {
        let text = (try? String(contentsOfFile: TidyTests.root + "/Tests/tiers.txt", encoding: .utf8)) ?? ""
        var heading = [""]
        return text.split(separator: "\n").filter { !$0.hasPrefix("#") }.compactMap { line in
            guard line.hasPrefix("[") else { return (String(line), heading[0], heading.dropFirst().first) }
            heading = line.dropFirst().dropLast().split(separator: ", ").map(String.init)
            return nil
        }
    }()

    static func tier(of name: String) -> String? { rows.first { $0.name == name }?.tier }
}
