/// The variables and labels that services get from files and from the environment.
extension StackLoader {
    /// What a file gives, and where the service names it.
    private typealias FileEntries = (entries: [EnvironmentFile.Entry], literals: [String: String], position: Position)

    /// Reads each service's `env_file` and `label_file`, and gives names without a value the environment's.
    mutating func resolveEnvironment(_ tree: inout Value, _ context: FileContext) {
        guard var services = tree["services"]?.entries else { return }
        // Every use of a file is paid for before the first one is copied.
        let named = services.map {
            (read("env_file", of: $0, context), isDocker ? nil : read("label_file", of: $0, context))
        }
        for (index, (variables, labels)) in named.enumerated() where !budget.isExhausted {
            if let labels { add(labels, to: &services[index].value) }
            noteLiterals(of: services[index], in: variables ?? [])
            resolveEnvironment(of: &services[index].value, "services.\(services[index].key)", variables ?? [], context)
        }
        tree["services"]?.content = .map(services)
    }

    /// Gives an included service its own project's variables. Its files are read last, since others may replace them.
    mutating func bindEnvironment(of service: inout Value.Entry, to context: FileContext) {
        for file in ["env_file", "label_file"].flatMap({ service.value[$0]?.list ?? [] }) {
            // The innermost project comes first.
            if includedContexts[Self.mention(file)] == nil { includedContexts[Self.mention(file)] = context }
        }
        resolveEnvironment(of: &service.value, "services.\(service.key)", [], context)
    }

    private static func mention(_ file: Value) -> String { "\(file.position) \(file.fingerprint)" }

    private mutating func read(_ key: String, of service: Value.Entry, _ context: FileContext) -> [FileEntries]? {
        guard let files = service.value[key]?.list else { return nil }
        var scope = VariableScope(project: [:])
        for entry in service.value["environment"]?.entries ?? [] where key == "env_file" {
            scope.service[entry.key] = entry.value.string
        }
        var found: [FileEntries] = []
        for file in files {
            for case (let name, let value?) in found.last?.entries ?? [] where !budget.isExhausted {
                scope.earlier[name] = value
            }
            let own: FileContext = includedContexts[Self.mention(file)] ?? context
            scope.project = own.variables
            let read: VariableFile? = envFile(file, "services.\(service.key).\(key)", scope, own)
            found.append((read?.entries ?? [], read?.literals ?? [:], file.position))
        }
        return found
    }

    /// Records the service's variables that would have another value by Docker's grammar.
    private mutating func noteLiterals(of service: Value.Entry, in files: [FileEntries]) {
        guard files.contains(where: { !$0.literals.isEmpty }) else { return }
        var seen = Set((service.value["environment"]?.entries ?? []).map(\.key))
        for (entries, literals, position) in files.reversed() {
            for (name, _) in entries where seen.insert(name).inserted {
                guard let value = literals[name] else { continue }
                literalValues.append(LiteralValue(service: service.key, name: name, value: value, position: position))
            }
        }
    }

    private mutating func resolveEnvironment(
        of service: inout Value, _ path: String, _ files: [FileEntries], _ context: FileContext
    ) {
        var merged = EntryTable()
        for (entries, _, position) in files {
            for (name, value) in entries {
                guard let value = value ?? passed(name, at: position, context) else {
                    noteUse(of: [name], context)
                    continue
                }
                merged.set(Value.Entry(key: name, keyPosition: position, value: Value(.string(value), at: position)))
            }
        }
        guard service["environment"] != nil || !merged.entries.isEmpty else { return }
        for var entry in service["environment"]?.entries ?? [] {
            let isOpen = entry.value.isNull || (isDocker && entry.value.string == "")
            if isOpen { noteAsked(entry.key) }
            if isOpen, entry.value.directive == nil, let value = passed(entry.key, at: entry.keyPosition, context) {
                entry.value.content = .string(value)
            } else if !isDocker, entry.value.string == "", options.environment[entry.key]?.isEmpty == false {
                findings.warn(
                    .emptyVariable, at: entry.keyPosition, path: "\(path).environment.\(entry.key)",
                    "stays empty, where docker stack deploy takes the value from the shell; write ${\(entry.key)} "
                        + "for that")
            }
            merged.set(entry)
        }
        let position = service["environment"]?.position ?? service.position
        service["environment"] = Value(.map(merged.entries), at: position)
    }

    /// The environment's value for a name that has none.
    private mutating func passed(_ name: String, at position: Position, _ context: FileContext) -> String? {
        guard let value = context.variables[name] else { return nil }
        noteUse(of: [name], context)
        budget.spend(value.utf8.count, on: .text, at: position)
        return value
    }

    /// Labels of files stand below those of `labels`.
    private func add(_ files: [FileEntries], to service: inout Value) {
        var labels = EntryTable()
        for (entries, _, position) in files {
            for (label, value) in entries { labels.set(label, to: Value(.string(value ?? ""), at: position)) }
        }
        for entry in service["labels"]?.entries ?? [] { labels.set(entry.key, to: entry.value) }
        service["labels"] = Value(.map(labels.entries), at: service.position)
    }

    private mutating func format(of file: Value) -> VariableFile.Format {
        guard file.entries == nil else { return file["format"]?.string == "raw" ? .raw : .dotenv }
        return !isDocker && dockerVerdict.isRefusal() ? .compose : .automatic
    }

    private mutating func envFile(
        _ file: Value, _ path: String, _ scope: VariableScope, _ context: FileContext
    ) -> VariableFile? {
        guard !budget.isExhausted, let name = file.string ?? file["path"]?.string else { return nil }
        // The paths that start elsewhere are absolute already.
        let full = FilePath.resolve(name, from: directory, home: options.home)
        if file["required"]?.bool == false && (try? files.read(full, atMost: 0)) == nil { return nil }
        guard let bytes = variableBytes(full, shownAs: name, at: file.position, isDocker ? "" : path) else {
            return nil
        }
        let format: VariableFile.Format = format(of: file)
        let key = "\(format) \(full)"
        let read: VariableFile
        if let known = variableFiles[key], known.scope.agrees(with: scope, on: known.file.asked) {
            read = known.file
        } else {
            guard budget.spend(bytes.count, on: .text, at: file.position) else { return nil }
            read = VariableFile(
                bytes, path: full, format: format, dialect: options.dialect, scope: scope, budget: budget)
            budget.locate(at: Position(file: full))
            findings.add(read.diagnostics)
            if let remark = read.remark { findings.warn(remark.kind, at: file.position, path: path, remark.text) }
            noteUse(of: read.used, context)
        }
        // The next comparison takes no time if both dictionaries share their storage.
        var kept = VariableScope(project: scope.project)
        for name in read.asked { (kept.service[name], kept.earlier[name]) = (scope.service[name], scope.earlier[name]) }
        variableFiles[key] = (kept, read)
        budget.spend(read.entries.count + read.asked.count, on: .fileVariables, at: file.position)
        budget.spend(read.entryBytes, on: .fileVariableBytes, at: file.position)
        return read
    }
}
