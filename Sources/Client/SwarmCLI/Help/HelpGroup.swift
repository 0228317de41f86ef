/// A heading of `--help`, with the commands or flags that belong under it.
package struct HelpGroup: Sendable {
    package let title: String
    /// Names in the order of display. `env` also stands for `env-add` and `env-rm`, and `cron-*` for every name with
    /// that first word. The most exact entry wins.
    package let entries: [String]

    /// `entries` are separated by white space.
    package init(_ title: String, _ entries: String) {
        self.title = title
        self.entries = entries.split(whereSeparator: \.isWhitespace).map(String.init)
    }

    /// The entry that stands for a name.
    package static func entry(for name: String, in groups: [HelpGroup]) -> String? {
        var candidates: [String] = [name]
        for suffix in ["-add", "-rm"] where name.hasSuffix(suffix) {
            candidates.append(String(name.dropLast(suffix.count)))
        }
        candidates.append(String(name.prefix { $0 != "-" }) + "-*")
        return candidates.first { (candidate: String) -> Bool in groups.contains { $0.entries.contains(candidate) } }
    }
}

/// The commands or flags that `--help` shows under one heading.
package struct HelpSection<Item> {
    package let title: String
    package let items: [Item]

    /// Items without a group come last, under `otherTitle`. Empty groups are left out.
    static func sections(
        of items: [Item], named name: (Item) -> String, in groups: [HelpGroup], otherTitle: String
    ) -> [HelpSection] {
        let sorted: [Item] = items.sorted { name($0) < name($1) }
        let byEntry: [String?: [Item]] = Dictionary(grouping: sorted) { HelpGroup.entry(for: name($0), in: groups) }
        let sections: [HelpSection] = groups.map { (group: HelpGroup) -> HelpSection in
            HelpSection(title: group.title, items: group.entries.flatMap { byEntry[$0] ?? [] })
        }
        return (sections + [HelpSection(title: otherTitle, items: byEntry[nil] ?? [])]).filter { !$0.items.isEmpty }
    }
}
