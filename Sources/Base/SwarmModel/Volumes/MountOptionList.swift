/// Comma-separated file system options, as `mount -o` and a local volume's `o` option take them.
package enum MountOptionList {
    private static let passwordKeys = ["password=", "password2=", "pass=", "pass2=", "passwd=", "secret="]
    /// CIFS also accepts `username=NAME%PASSWORD`.
    private static let userKeys = ["username=", "user="]

    /// Splits the list at commas. In a password, CIFS reads two commas as one literal comma, so they do not split.
    package static func split(_ list: String) -> [String] {
        var options: [String] = []
        var rest = list.split(separator: ",", omittingEmptySubsequences: false)[...]
        while var option = rest.popFirst().map(String.init) {
            while passwordStart(in: option) != nil, rest.count >= 2, rest.first?.isEmpty == true {
                rest.removeFirst()
                option += ",," + rest.removeFirst()
            }
            options.append(option)
        }
        return options
    }

    static func passwordStart(in option: String) -> String.Index? {
        let inUserName = valueStart(of: userKeys, in: option).flatMap { option[$0...].firstIndex(of: "%") }
        return [valueStart(of: passwordKeys, in: option), inUserName.map(option.index(after:))].compactMap { $0 }.min()
    }

    /// A key may follow other text, as in `volume-opt=o=password=…`, but not another letter.
    private static func valueStart(of keys: [String], in option: String) -> String.Index? {
        var previous: Character?
        for index in option.indices {
            defer { previous = option[index] }
            guard previous?.isLetter != true else { continue }
            for key in keys {
                let candidate = option[index...].prefix(key.count)
                if candidate.lowercased() == key { return candidate.endIndex }
            }
        }
        return nil
    }
}
