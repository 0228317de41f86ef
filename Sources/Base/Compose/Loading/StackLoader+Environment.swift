/// The variables and labels that services get from files and from the environment.
extension StackLoader {
    /// What a file gives, and where the service names it.
    private typealias FileEntries = (entries: [EnvironmentFile.Entry], position: Position)

    /// Reads each service's `env_file` and `label_file`, and gives names without a value the environment's.
    mutating func resolveEnvironment(_ tree: inout Value, _ context: FileContext) {
        guard var services = tree["services"]?.entries else { return }
        // Every use of a file is paid for before the first one is copied.
        let named = services.map {
            (read("env_file", of: $0, context), isDocker ? nil : read("label_file", of: $0, context))
        }
        for (index, (variables, labels)) in named.enumerated() where !budget.isExhausted {
            if let labels { add(labels, to: &services[index].value) }
            resolveEnvironment(of: &services[index].value, "services.\(services[index].key)", variables ?? [], context)
        }
        tree["services"]?.content = .map(services)
    }

    private mutating func read(_ key: String, of service: Value.Entry, _ context: FileContext) -> [FileEntries]? {
        service.value[key]?.list?.map { (envFile($0, "services.\(service.key).\(key)", context), $0.position) }
    }

    private mutating func resolveEnvironment(
        of service: inout Value, _ path: String, _ files: [FileEntries], _ context: FileContext
    ) {
        var merged = EntryTable()
        for (entries, position) in files {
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
        for (entries, position) in files {
            for (label, value) in entries { labels.set(label, to: Value(.string(value ?? ""), at: position)) }
        }
        for entry in service["labels"]?.entries ?? [] { labels.set(entry.key, to: entry.value) }
        service["labels"] = Value(.map(labels.entries), at: service.position)
    }

    private mutating func envFile(_ file: Value, _ path: String, _ context: FileContext) -> [EnvironmentFile.Entry] {
        guard !budget.isExhausted, let name = file.string ?? file["path"]?.string else { return [] }
        let full = FilePath.resolve(name, from: context.directory, home: options.home)
        if file["required"]?.bool == false && (try? files.read(full, atMost: 0)) == nil { return [] }
        guard let bytes = variableBytes(full, shownAs: name, at: file.position, isDocker ? "" : path) else { return [] }
        let format: VariableFile.Format =
            file.entries == nil ? .automatic : file["format"]?.string == "raw" ? .raw : .dotenv
        // An included service has been resolved already, with the variables of its own project.
        let use = "\(path) \(file.position) \(full)"
        if let known = includedVariables[use], known.depth > context.chain.count { return known.entries }
        let key = "\(format) \(full)"
        let read: VariableFile
        if let known = variableFiles[key], known.variables == context.variables {
            read = known.file
        } else {
            guard budget.spend(bytes.count, on: .text, at: file.position) else { return [] }
            read = VariableFile(
                bytes, path: full, format: format, dialect: options.dialect, variables: context.variables,
                budget: budget)
            budget.locate(at: Position(file: full))
            findings.add(read.diagnostics)
            if let remark = read.remark { findings.warn(remark.kind, at: file.position, path: path, remark.text) }
            noteUse(of: read.used, context)
        }
        // The next comparison takes no time if both dictionaries share their storage.
        variableFiles[key] = (context.variables, read)
        if !context.chain.isEmpty { includedVariables[use] = (context.chain.count, read.entries) }
        budget.spend(read.entries.count, on: .fileVariables, at: file.position)
        budget.spend(read.entryBytes, on: .fileVariableBytes, at: file.position)
        return read.entries
    }
}
