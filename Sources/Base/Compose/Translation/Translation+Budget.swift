import SwarmCore

/// What a translation copies beyond the document: the content of files, and a definition for each use of it.
extension Translation {
    /// Refuses a stack whose copies would pass a limit, before any is made.
    mutating func payForCopies() throws(StackFileErrors) {
        let budget = StackBudget()
        payForContents(from: budget)
        for section in ["volumes", "secrets", "configs", "networks"] { payForUses(of: section, from: budget) }
        try budget.check()
    }

    /// A file of a secret or a config. It is read once, because it may be a pipe.
    mutating func contents(of path: String) throws(SwarmError) -> [UInt8] {
        if let known = contents[path] { return try known.get() }
        let read = Result { [files] () throws(SwarmError) in try files.read(path, atMost: StackLimits.configBytesMax) }
        contents[path] = read
        return try read.get()
    }

    private mutating func payForContents(from budget: StackBudget) {
        let buildOnly = project.buildOnlySecretKeys
        for entry in entries("secrets").filter({ !buildOnly.contains($0.key) }) + entries("configs")
        where !isExternal(entry.value) && !budget.isExhausted {
            let text =
                entry.value["content"]?.string ?? entry.value["environment"]?.string.flatMap { project.variables[$0] }
            let count = text?.utf8.count ?? entry.value["file"]?.string.flatMap { try? contents(of: $0).count }
            budget.spend(count ?? 0, on: .content, at: entry.keyPosition)
        }
    }

    /// A mount holds its volume's labels and options. A use of another object holds only its name.
    private func payForUses(of section: String, from budget: StackBudget) {
        var extents: [String: Extent] = [:]
        for entry in entries(section) {
            extents[entry.key] = Extent(of: entry.value)
            if section != "volumes" { extents[entry.key]?.bytes = entry.value["name"]?.string?.utf8.count ?? 0 }
        }
        for service in entries("services") {
            guard let uses = service.value[section] else { continue }
            for key in uses.entries?.map(\.key) ?? (uses.list ?? []).compactMap({ $0["source"]?.string }) {
                if let extent = extents[key] { budget.spend(extent, at: uses.position) }
            }
        }
    }
}
