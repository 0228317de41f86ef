import FoundationEssentials
import SwarmCore

extension Invocation {
    /// How a list is to be printed: as `--format` says, or else as the user's `config.json` does for all such lists.
    ///
    /// - Parameter key: Docker's name for it there, such as `servicesFormat`.
    func listFormat(_ key: String) -> String? {
        if let asked = flag("format"), !asked.isEmpty { return asked }
        guard !isOn("quiet"), let text = try? TextFile.bytes(LoginFile(environment: ProcessEnvironment.current).path),
            // A file that cannot be read, or is none, says nothing of formats.
            let members = try? JSONDecoder().decode([String: DefaultFormat].self, from: Data(text)),
            let format = members[key]?.text, !format.isEmpty
        else { return flag("format") }
        return format
    }
}

/// A member of `config.json`, if it is text: the others have shapes of their own.
private struct DefaultFormat: Decodable {
    let text: String?

    init(from decoder: any Decoder) throws {
        text = try? decoder.singleValueContainer().decode(String.self)
    }
}
