/// The parts of `/etc/resolv.conf` that matter to us (resolv.conf(5)).
package struct ResolverConfiguration: Sendable, Equatable {
    package var nameservers: [String]
    package var search: [String]
    package var options: [String]

    package init(nameservers: [String] = [], search: [String] = [], options: [String] = []) {
        (self.nameservers, self.search, self.options) = (nameservers, search, options)
    }

    /// Reads a file; unknown lines are skipped, as the C library does.
    package init(parsing text: String) {
        self.init()
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split(whereSeparator: \.isWhitespace).map(String.init)
            guard let keyword = words.first, words.count > 1 else { continue }
            switch keyword {
            case "nameserver": nameservers.append(words[1])
            case "search", "domain": search = Array(words.dropFirst())
            case "options": options += words.dropFirst()
            default: continue
            }
        }
    }
}
