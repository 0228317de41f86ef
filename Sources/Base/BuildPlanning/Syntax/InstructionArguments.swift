import SwarmCore

/// The arguments of the instructions that change only the image's configuration.
extension Instruction {
    /// Of `ARG`, with their defaults as written.
    func declaredArguments(escape: Unicode.Scalar) throws(SwarmError) -> [(name: String, value: String?)] {
        let pairs = arguments.words(escape: escape).map(\.assignment)
        guard pairs.allSatisfy({ !$0.name.isEmpty }) else { throw .invalid("write NAME or NAME=VALUE, without spaces") }
        return pairs
    }

    /// Of `ENV` or `LABEL`. All values see the variables as they were before the instruction.
    func pairs(_ expansion: Expansion) throws(SwarmError) -> [(name: String, value: String)] {
        var written = arguments.words(escape: expansion.escape).map(\.assignment)
        if written.first?.value == nil, case let (name, rest) = arguments.firstField, !rest.isEmpty {
            written = [(name, rest)]
        }
        return try written.map { name, value throws(SwarmError) in
            guard let value, case let key = try expansion.expand(name), !key.isEmpty else {
                throw .invalid("write NAME=VALUE instead of \(name.debugDescription), and quote a value with spaces")
            }
            return (key, try expansion.expand(value))
        }
    }

    /// Of `EXPOSE`, as `PORT/PROTOCOL`. A host's address or port before a colon is ignored.
    func ports(_ expansion: Expansion) throws(SwarmError) -> [String] {
        let words: [String] = try arguments.fields.map(expansion.expand).flatMap { $0.fields }
        return try words.map { word throws(SwarmError) -> [String] in
            let parts = (word.split(separator: ":").last ?? "").lowercased().split(separator: "/")
            let ends = (parts.first ?? "").split(separator: "-", omittingEmptySubsequences: false).map { UInt16($0) }
            let transport = parts.dropFirst().first ?? "tcp"
            guard parts.count <= 2, ends.count <= 2, let low = ends.first ?? nil, let high = ends.last ?? nil,
                low <= high, ["tcp", "udp", "sctp"].contains(transport)
            else { throw .invalid("invalid port \(word.debugDescription): write PORT[-PORT][/tcp|udp|sctp]") }
            try expansion.budget.spend(ExpansionBudget.itemBytes * (low...high).count)
            return (low...high).map { "\($0)/\(transport)" }
        }.flatMap(\.self)
    }

    /// Of `HEALTHCHECK`.
    func healthCheck() throws(SwarmError) -> JSONValue {
        let (kind, command) = arguments.firstField
        if kind.uppercased() == "NONE", command.isEmpty { return ["Test": ["NONE"]] }
        let list = try command.jsonList()
        guard kind.uppercased() == "CMD", !command.isEmpty, list != [] else {
            throw .invalid("write NONE, or CMD and a command")
        }
        var check: [String: JSONValue?] = ["Test": JSONValue(list.map { ["CMD"] + $0 } ?? ["CMD-SHELL", command])]
        let lengths: KeyValuePairs<String, String> = [
            "interval": "Interval", "timeout": "Timeout", "start-period": "StartPeriod",
            "start-interval": "StartInterval",
        ]
        for (name, key) in lengths {
            guard let text = flag(name), !text.isEmpty else { continue }
            guard let length = try? GoDuration.parse(text), length == 0 || length >= 1_000_000 else {
                throw .invalid("--\(name) must be a duration of at least 1ms, such as 30s")
            }
            check[key] = .integer(length)
        }
        if let text = flag("retries"), !text.isEmpty {
            guard let count = Int32(text), count >= 0 else { throw .invalid("--retries must be a whole number") }
            check["Retries"] = .integer(count)
        }
        return ImageDocument.object(check)
    }
}
