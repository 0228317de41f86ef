import SwarmModel

/// Checks a file's tree against its shape, interpolates it, and brings it to canonical form.
struct Checker {
    let dialect: Dialect
    /// 3.x.
    let minorVersion: Int
    /// Where relative paths are taken from.
    let directory: String
    /// Where the project lies; relative paths of variables' files are kept as they are written there.
    let projectDirectory: String
    let home: String
    let interpolates: Bool
    let builds: Bool
    let isUploaded: Bool
    let budget: StackBudget
    var interpolation: Interpolation
    /// Docker's rules, to warn where they give another value.
    private var dockerInterpolation: Interpolation
    /// The variables whose values were used.
    private(set) var usedVariables: Set<String> = []
    var findings = Findings()
    /// What Docker names in its two lines of warnings.
    var ignoredOptions: Set<String> = []
    var deprecatedOptions: [String: String] = [:]
    private var toldUnset: Set<String> = []
    /// A suggestion compares a key with every known one, and only so many errors are shown.
    var suggestionsLeft = StackLimits.diagnosticsMax

    init(
        _ options: StackOptions, minorVersion: Int, directory: String, projectDirectory: String,
        variables: [String: String], budget: StackBudget = StackBudget()
    ) {
        dialect = options.dialect
        self.minorVersion = minorVersion
        self.directory = directory
        self.projectDirectory = projectDirectory
        home = options.home
        interpolates = options.interpolates
        builds = options.builds
        isUploaded = options.isUploaded
        self.budget = budget
        interpolation = Interpolation(options.dialect, variables, budget: budget)
        dockerInterpolation = Interpolation(.docker, variables, budget: budget.comparison)
    }

    var isDocker: Bool { dialect == .docker }

    /// The canonical form; nil when there is nothing, or nothing usable.
    mutating func check(_ value: Value, _ shape: Shape, _ path: Path) -> Value? {
        guard !budget.isExhausted else { return nil }
        if value.directive == .reset && !isDocker { return Value(.null, at: value.position, directive: .reset) }
        guard var value = interpolate(value, shape, path) else { return nil }
        let directive = isDocker ? nil : value.directive
        value.directive = nil
        if value.isNull, !isDocker, !Self.meansNull(shape) { return nil }
        var result = canonical(value, shape, path)
        result?.directive = directive
        return result
    }

    private static func meansNull(_ shape: Shape) -> Bool {
        switch shape {
        case .anything, .orNull, .words: true
        default: false
        }
    }

    // Dispatch only, hence long.
    private mutating func canonical(_ value: Value, _ shape: Shape, _ path: Path) -> Value? {
        switch shape {
        case .anything: return anything(value, path)
        case .orNull(let inner): return value.isNull ? value : canonical(value, inner, path)
        case .string: return string(value, path)
        case .text: return text(value, path)
        case .boolean, .literalBoolean: return boolean(value, path)
        case .integer: return integer(value, path)
        case .number: return number(value, path)
        case .truncated: return truncated(value, path)
        case .duration: return duration(value, path)
        case .size: return size(value, path)
        case .cpus: return cpus(value, path)
        case .fileMode: return fileMode(value, path)
        case .choice(let choices): return choice(value, choices, path)
        case .list(let inner, let isUnique): return list(value, inner, isUnique: isUnique, path)
        case .strings: return strings(value, path)
        case .map(let inner, let rule): return map(value, inner, rule, path)
        case .object(let object): return self.object(value, object, path)
        // A null takes back the command of an earlier file.
        case .words: return value.isNull && !isDocker ? value : words(value, path)
        case .test: return test(value, path)
        case .keyValues(let nullIsKept): return keyValues(value, nullIsKept: nullIsKept, path)
        case .options(let allowsNull): return options(value, allowsNull: allowsNull, path)
        case .hosts: return hosts(value, path)
        case .expose: return expose(value, path)
        case .publishedPort: return publishedPort(value, path)
        case .device: return isDocker || value.entries == nil ? string(value, path) : anything(value, path)
        case .ports: return ports(value, path)
        case .mounts: return mounts(value, path)
        case .fileReferences: return fileReferences(value, path)
        case .attachments: return attachments(value, path)
        case .dependencies: return dependencies(value, path)
        case .envFiles: return envFiles(value, path)
        case .ulimits: return ulimits(value, path)
        case .external: return external(value, path)
        case .build: return build(value, path)
        case .extends: return extends(value, path)
        case .includes: return includes(value, path)
        }
    }

    // MARK: Words

    enum Kind: String { case string, integer, number, boolean, mapping, list, null }

    /// Tells that a value is of the wrong kind, in Docker's grammar where Docker is to be heard.
    mutating func mustBe(_ kinds: [Kind], _ value: Value, _ path: Path) {
        let names = kinds.map(\.rawValue)
        let list =
            names.count < 3
            ? names.joined(separator: " or ")
            : names.dropLast().joined(separator: ", ") + " or " + names[names.count - 1]
        let article = !isDocker && kinds.first == .integer ? "an" : "a"
        let found = isDocker ? "" : ", not \(value.kindName)"
        findings.error(at: value.position, path: "\(path)", "must be \(article) \(list)\(found)")
    }

    /// The items of a list. Any other value is an error.
    mutating func asList(_ value: Value, _ path: Path) -> [Value]? {
        if value.list == nil { mustBe([.list], value, path) }
        return value.list
    }

    /// The entries of a mapping. Any other value is an error.
    mutating func asMapping(_ value: Value, _ path: Path) -> [Value.Entry]? {
        if value.entries == nil { mustBe([.mapping], value, path) }
        return value.entries
    }

    mutating func refuse(_ value: Value, _ path: Path, _ message: String) {
        findings.error(at: value.position, path: "\(path)", message)
    }

    mutating func warn(_ kind: WarningKind, _ value: Value, _ path: Path, subject: String? = nil, _ message: String) {
        if !isDocker { findings.warn(kind, at: value.position, path: "\(path)", subject: subject, message) }
    }

    // MARK: Interpolation

    private mutating func interpolate(_ value: Value, _ shape: Shape, _ path: Path) -> Value? {
        guard interpolates, let text = value.string else { return value }
        var value = value
        do throws(Interpolation.Problem) {
            let substituted = try substitute(text, value, path)
            guard substituted != text else { return value }
            value.content = .string(substituted)
        } catch {
            budget.locate(at: value.position)
            let place = isDocker ? path.withBrackets : "\(path)"
            let isSensitive = !isDocker && path.keys.contains { Self.sensitiveKeys.contains($0) }
            let message = isSensitive ? error.withoutText : Redaction.mountOptions(error.message)
            let quoted = message.contains("\"") ? message : "\"\(message)\""
            findings.error(
                at: value.position, path: isDocker ? "" : place,
                isDocker
                    ? "invalid interpolation format for \(place): \(quoted); "
                        + "you may need to escape any $ with another $"
                    : message)
            return nil
        }
        guard isDocker else { return value }
        return cast(value, shape, path)
    }

    /// Keys below which users put passwords.
    private static let sensitiveKeys: Set = [
        "environment", "content", "command", "entrypoint", "test", "labels", "options", "driver_opts", "args",
    ]

    private mutating func substitute(
        _ text: String, _ value: Value, _ path: Path
    ) throws(Interpolation.Problem) -> String {
        guard !isDocker else { return try interpolation.substitute(text) }
        let byDocker = try? dockerInterpolation.substitute(text)
        let result: String
        do throws(Interpolation.Problem) {
            result = try interpolation.substitute(text)
        } catch {
            guard error.isSyntax, let byDocker else { throw error }
            warn(
                .unbalancedBrace, value, path,
                "a default has an unbalanced brace; it ends at the first }, as in docker stack deploy")
            noteVariables(of: dockerInterpolation, value, path)
            return byDocker
        }
        noteVariables(of: interpolation, value, path)
        if let name = interpolation.unbraced {
            warn(
                .unbracedDefault, value, path,
                "docker stack deploy takes what follows $\(name) for a default; write ${\(name)} to be clear")
        } else if let byDocker, byDocker != result {
            warn(
                .dockerInterpolatesDifferently, value, path,
                "docker stack deploy reads this value differently (a $ or } in a default, or a - after ?). The rules "
                    + "of docker compose apply here; use --strict for Docker's")
        }
        if interpolation.hasLoneDollar {
            warn(.redundant, value, path, "a lone $ is kept as it is; write $$ to be clear")
        }
        return result
    }

    private mutating func noteVariables(of interpolation: Interpolation, _ value: Value, _ path: Path) {
        usedVariables.formUnion(interpolation.used)
        for name in interpolation.unset where toldUnset.insert(name).inserted {
            warn(.unsetVariable, value, path, subject: name, "the variable \(name) is not set; an empty string is used")
        }
    }

    /// Docker makes numbers and booleans only of texts that interpolation changed.
    private mutating func cast(_ value: Value, _ shape: Shape, _ path: Path) -> Value? {
        var value = value
        let text = value.string ?? ""
        func refused(_ reason: String) -> Value? {
            findings.error(
                at: value.position,
                "error while interpolating \(path.withBrackets): failed to cast to expected type: "
                    + reason)
            return nil
        }
        switch shape {
        case .integer(isCast: true), .truncated(isCast: true), .fileMode, .publishedPort:
            guard let number = Int64(text) else {
                return refused("strconv.Atoi: parsing \"\(text)\": invalid syntax")
            }
            value.content = .integer(Int128(number))
        case .number(isCast: true):
            guard let number = PlainScalar.float(text) else {
                return refused("strconv.ParseFloat: parsing \"\(text)\": invalid syntax")
            }
            value.content = .float(number)
        case .boolean, .external:
            guard let flag = Self.flag(text) else { return refused("invalid boolean: \(text)") }
            value.content = .bool(flag)
        default: break
        }
        return value
    }

    static func flag(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "true", "yes", "y", "on": true
        case "false", "no", "n", "off": false
        default: nil
        }
    }

    /// Interpolates all texts within, and otherwise leaves the value as it is.
    mutating func anything(_ value: Value, _ path: Path) -> Value? {
        var value = value
        switch value.content {
        case .list(let items):
            var result: [Value] = []
            for (index, item) in items.enumerated() {
                if let item = check(item, .anything, path.item(index)) { result.append(item) }
            }
            value.content = .list(result)
        case .map(let entries):
            value.content = .map(
                entries.compactMap { entry in
                    var entry = entry
                    guard let inner = check(entry.value, .anything, path.key(entry.key)) else { return nil }
                    entry.value = inner
                    return entry
                })
        default: break
        }
        return value
    }
}

extension Path {
    /// As Docker's interpolation names places: `services.web.ports.[]`.
    var withBrackets: String { keys.map { Int($0) == nil ? $0 : "[]" }.joined(separator: ".") }
}
