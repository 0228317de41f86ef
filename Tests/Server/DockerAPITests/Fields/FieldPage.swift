@testable import DockerAPI

/// The manual's tables of the fields without effect.
enum FieldPage {
    static var text: String {
        RouteFields.groups.compactMap { routes, fields -> String? in
            let lines = rows(fields.query, "?") + (fields.body.map { rows($0, "") } ?? [])
            guard !lines.isEmpty else { return nil }
            let heading = "### " + routes.map { "`\($0)`" }.joined(separator: ", ")
            return ([heading, "", "| Field | Result | Reason |", "|---|---|---|"] + lines).joined(separator: "\n")
        }
        .joined(separator: "\n\n")
    }

    /// Fields of one object share a row if they have the same reason.
    private static func rows(_ table: FieldTable, _ prefix: String) -> [String] {
        var own: [(names: [String], rest: String)] = []
        var inner: [String] = []
        for (name, rule) in table.rules.sorted(by: { $0.key < $1.key }) {
            switch rule {
            case .used: break
            case .object(let table): inner += rows(table, "\(prefix)\(name).")
            case .map(let table): inner += rows(table, "\(prefix)\(name).NAME.")
            case .ineffective(let fields):
                for rest in fields.map(cells) {
                    if let index = own.firstIndex(where: { $0.rest == rest }) {
                        own[index].names.append(prefix == "?" ? "`?\(name)`" : "`\(name)`")
                    } else {
                        own.append((["`\(prefix)\(name)`"], rest))
                    }
                }
            }
        }
        if table.others.reason != IneffectiveField.unknown.reason {
            let place = prefix.isEmpty ? "field" : "key of `\(prefix.dropLast())`"
            own.append(([(table.rules.isEmpty ? "Any " : "Any unused ") + place], cells(table.others)))
        }
        return own.map { "| " + $0.names.joined(separator: ", ") + $0.rest } + inner
    }

    private static func cells(_ field: IneffectiveField) -> String {
        let result =
            switch field.answer {
            case .silence: "ignored"
            case .warning: "warning"
            case .refusal: "refused"
            }
        let condition = field.condition.text.isEmpty ? "" : " " + field.condition.text
        return "\(condition) | \(result) | \(field.reason) |"
    }
}
