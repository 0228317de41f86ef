import SwarmCore

/// An `env_file` or `label_file`: chooses its grammar, and reports where the other grammar gives other values.
struct VariableFile {
    enum Format {
        /// Named by a plain string: Docker's grammar if the file fits it, else that of `.env`.
        case automatic
        /// Named by a plain string in a stack that Docker would refuse: that of `.env` if the file fits it.
        case compose
        /// Docker's grammar: no quotes, comments after values or variables.
        case raw
        case dotenv
    }

    /// Of the errors for one file, and of the names in one diagnostic.
    private static let reportedMax = 10

    private(set) var entries: [EnvironmentFile.Entry] = []
    private(set) var diagnostics: [Diagnostic] = []
    /// A warning for the first place that names the file.
    private(set) var remark: (kind: WarningKind, text: String)?
    /// Variables that the values were made from.
    private(set) var used: Set<String> = []
    /// Variables that the values refer to, whether or not they are set.
    private(set) var asked: Set<String> = []
    /// With the format `compose`, the values that Docker's grammar reads differently, as it reads them.
    private(set) var literals: [String: String] = [:]
    /// Of the names and values.
    private(set) var entryBytes = 0

    init(
        _ bytes: [UInt8], path: String, format: Format, dialect: Dialect, scope: VariableScope,
        budget: StackBudget = StackBudget()
    ) {
        defer { entryBytes = entries.reduce(0) { $0 + $1.name.utf8.count + ($1.value?.utf8.count ?? 0) } }
        var format = format
        if format == .compose {
            guard !readAsCompose(bytes, path: path, scope, budget) else { return }
            format = .automatic
        }
        var refusedLine: Int?
        if format != .dotenv {
            let file = UserText(bytes, name: path)
            do throws(EnvironmentFile.Problem) {
                // Docker refuses even a comment that is not UTF-8, which selects the other grammar.
                if dialect != .docker, format == .automatic, let index = file.lines.firstIndex(where: file.isDamaged) {
                    throw EnvironmentFile.Problem(line: index + 1, message: UserText.damage)
                }
                entries = try EnvironmentFile.plain(file)
                if dialect != .docker && format == .automatic {
                    remark = Self.remark(on: entries).map { (.literalQuotes, $0) }
                }
                if !bytes.contains(0x0a), file.text.dropLast().contains("\n") {
                    let words = "carriage returns are read as line ends; docker stack deploy reads all as one line"
                    diagnostics = [Diagnostic(.carriageReturns, at: Position(file: path), words)]
                }
                return
            } catch {
                guard dialect != .docker && format == .automatic else {
                    // Docker's message quotes the line.
                    let reason = dialect == .docker || error.isDamage ? error.message : "NAME=VALUE is expected"
                    let position = Position(file: path, line: error.line)
                    diagnostics = [Diagnostic(.error, at: position, "invalid env file (\(path)): \(reason)")]
                    return
                }
                refusedLine = error.line
            }
        }
        let reading = EnvironmentFile.dotenv(bytes, scope: scope, budget: budget)
        take(reading, path: path)
        if let refusedLine, reading.problems.isEmpty {
            let text =
                "docker stack deploy refuses line \(refusedLine) of \(path), so the whole file is read as docker "
                + "compose reads it: quotes and comments are removed, and $NAME is replaced. Name the file by `path:` "
                + "to choose this, or write every line as NAME=VALUE to keep values as they are"
            remark = (.dotenvGrammar, text)
        }
    }

    private mutating func take(_ reading: EnvironmentFile.Reading, path: String) {
        (entries, used, asked) = (reading.entries, reading.used, reading.asked)
        diagnostics = Self.errors(reading.problems, path: path) + Self.warnings(reading.warnings, path: path)
    }

    /// - Returns: false for a file that only Docker's grammar can read.
    private mutating func readAsCompose(
        _ bytes: [UInt8], path: String, _ scope: VariableScope, _ budget: StackBudget
    ) -> Bool {
        let reading = EnvironmentFile.dotenv(bytes, scope: scope, budget: budget)
        let plain: [EnvironmentFile.Entry]? = try? EnvironmentFile.plain(UserText(bytes, name: path))
        guard plain == nil || reading.problems.allSatisfy(\.lacksVariable) else { return false }
        take(reading, path: path)
        var values: [String: String] = [:]
        for case (let name, let value?) in entries { values[name] = value }
        for case (let name, let value?) in plain ?? [] { literals[name] = value == values[name] ? nil : value }
        return true
    }

    /// The first problems of a file, and a count of the rest.
    static func errors(_ problems: [EnvironmentFile.Problem], path: String) -> [Diagnostic] {
        var result = problems.prefix(reportedMax).map {
            Diagnostic(.error, at: Position(file: path, line: $0.line), $0.message)
        }
        if let next = problems.dropFirst(reportedMax).first {
            let position = Position(file: path, line: next.line)
            result.append(Diagnostic(.error, at: position, "and \(problems.count - reportedMax) more like these"))
        }
        return result
    }

    static func warnings(_ problems: [EnvironmentFile.Problem], path: String, prefix: String = "") -> [Diagnostic] {
        problems.map { Diagnostic($0.kind, at: Position(file: path, line: $0.line), prefix + $0.message) }
    }

    /// Names the values that look as if they were written for docker compose.
    private static func remark(on entries: [EnvironmentFile.Entry]) -> String? {
        let names = entries.filter { UserText.hasShellSyntax($0.value ?? "") }.map(\.name)
        guard !names.isEmpty else { return nil }
        return "quotes, spaces, comments and ${…} are part of the value of "
            + "\(WarningSummary.list(names, limit: reportedMax)), as in docker stack deploy; name the file "
            + "by `path:` to have them read as docker compose does"
    }
}
