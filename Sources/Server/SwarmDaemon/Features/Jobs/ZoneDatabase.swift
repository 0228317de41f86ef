import FoundationEssentials
import Jobs
import SwarmCore

/// The system's time zone files.
enum ZoneDatabase {
    private static let directory = "/usr/share/zoneinfo/"

    /// Returns nil for a name without a file.
    static func rules(named name: String, now: Timestamp) throws(SwarmError) -> ZoneRules? {
        guard name != ZoneRules.utc.name else { return .utc }
        guard ZoneRules.isValid(name: name), let data = FileManager.default.contents(atPath: directory + name) else {
            return nil
        }
        do {
            var rules = try ZoneFile.rules(named: name, in: Array(data.prefix(ZoneFile.maximumBytes)), now: now)
            rules.release = release
            return rules
        } catch {
            throw JobSpecCheck.invalid(
                value: name, of: "timezone",
                "cannot use \(directory)\(name): \(error.message). Reinstall the package tzdata on this manager")
        }
    }

    /// From the first line of `tzdata.zi`: `# version 2025b`.
    private static var release: String? {
        let line = FileManager.default.contents(atPath: directory + "tzdata.zi")?.prefix(64).prefix { $0 != 10 }
        let words = String(decoding: line ?? Data(), as: UTF8.self).split(separator: " ")
        return words.count == 3 && words[1] == "version" && words[2].first?.isNumber == true ? String(words[2]) : nil
    }
}
