/// `extends` and `include`, which the specification has and Docker refuses.
extension StackLoader {
    // MARK: extends

    /// A file's tree with every service's `extends` put in.
    mutating func extended(_ tree: Value, _ path: String, _ context: FileContext) -> Value {
        guard var services = tree["services"], let entries = services.entries,
            entries.contains(where: { $0.value["extends"] != nil })
        else { return tree }
        var tree = tree
        let sources = EntryTable(services)
        // A file that is included again may have other variables.
        inheritance.indices[path] = nil
        // Another file that extends one of these services gets it without what this file includes.
        defer { inheritance.indices[path] = nil }
        let members = entries.map { $0.value["extends"] == nil ? nil : member($0.key, sources, path, [], context) }
        guard !budget.isExhausted else { return tree }
        services.content = .map(
            zip(entries, members).map { entry, member in
                var entry = entry
                if let member { entry.value = inheritance.merged(member) }
                if entry.value["extends"] != nil { entry.value["extends"] = nil }
                return entry
            })
        tree["services"] = services
        return tree
    }

    /// A service's index in `inheritance`; nil when there is no such service, or a cycle, which is noted.
    private mutating func member(
        _ name: String, _ services: EntryTable, _ path: String, _ chain: [String], _ context: FileContext
    ) -> Int? {
        if let known = inheritance.indices[path]?[name] { return known }
        guard !budget.isExhausted, let service = services[name] else { return nil }
        guard let extends = service["extends"], let base = extends["service"]?.string else {
            return inheritance.add(service, named: name, in: path, extending: nil)
        }
        let link = path + "\u{0}" + name
        let place = "services.\(name).extends"
        guard !chain.contains(link) else {
            findings.error(
                at: extends.position, path: place, "service \(name) extends itself, through \(chain.count) services")
            return nil
        }
        guard chain.count < StackLimits.chainMax else {
            findings.error(
                at: extends.position, path: place, "more than \(StackLimits.chainMax) services extend each other")
            return nil
        }
        var (source, sourcePath) = (services, path)
        if let file = extends["file"], let text = file.string {
            sourcePath = FilePath.resolve(text, from: context.directory, home: options.home)
            guard let other = extendedFile(sourcePath, shownAs: text, file, place, context) else { return nil }
            source = other
        }
        var inner = context
        if sourcePath != path { inner.directory = FilePath.directory(of: sourcePath) }
        guard source[base] != nil else {
            findings.error(at: extends.position, path: place, "there is no service \(base) in \(sourcePath)")
            return nil
        }
        guard let below = member(base, source, sourcePath, chain + [link], inner),
            budget.spend(inheritance.members[below].extent, at: extends.position)
        else { return nil }
        var own = service
        own["extends"] = nil
        return inheritance.add(own, named: name, in: path, extending: below)
    }

    /// The services of a file that `extends` names.
    private mutating func extendedFile(
        _ path: String, shownAs name: String, _ file: Value, _ place: String, _ context: FileContext
    ) -> EntryTable? {
        if let known = extendedFiles[path], known.variables == context.variables { return known.services }
        guard isAllowed(path, file, place) else { return nil }
        if extendedFiles[path] != nil { inheritance.indices[path] = nil }
        var inner = context
        inner.directory = FilePath.directory(of: path)
        let result = parsedAndChecked(path, shownAs: name, file, inner).map { EntryTable($0["services"]) }
        extendedFiles[path] = (context.variables, result)
        return result
    }

    private mutating func parsedAndChecked(
        _ path: String, shownAs name: String, _ file: Value, _ context: FileContext
    ) -> Value? {
        guard let raw = parsed(path, shownAs: name, at: file.position, mayBeEmpty: false) else { return nil }
        return checked(raw, context)
    }

    /// Notes a file outside the project's directory, which a stack file must not reach for.
    private mutating func isAllowed(_ path: String, _ value: Value, _ place: String) -> Bool {
        if options.allowsOutsideFiles { return true }
        func refuse(_ message: String) -> Bool {
            var diagnostic = Diagnostic(.error, at: value.position, path: place, message)
            diagnostic.isOutsideProject = true
            findings.add(diagnostic)
            return false
        }
        guard FilePath.isInside(path, directory) else {
            return refuse("\(path) is outside the project's directory \(directory)")
        }
        // A link within the directory may still lead out of it.
        let end = files.resolved(path)
        guard FilePath.isInside(end, files.resolved(directory)) else {
            return refuse("\(path) leads to \(end), outside the project's directory \(directory)")
        }
        return true
    }

    // MARK: include

    /// A file's tree over what it includes.
    mutating func included(_ tree: Value, _ path: String, _ context: FileContext) -> Value {
        guard let includes = tree["include"]?.list else { return tree }
        var tree = tree
        tree["include"] = nil
        guard context.chain.count < StackLimits.chainMax else {
            findings.error(
                at: includes.first?.position, path: "include",
                "more than \(StackLimits.chainMax) files include each other")
            return tree
        }
        var sections: [String: EntryTable] = [:]
        // All files are paid for before the first one is checked.
        let inclusions = includes.enumerated().compactMap { inclusion($1, "include.\($0)", path, context) }
        for inclusion in inclusions where !budget.isExhausted {
            guard let other = includedTree(inclusion, from: context.directory) else { continue }
            for section in References.sections {
                guard let incoming = other[section]?.entries else { continue }
                add(incoming, to: &sections[section, default: EntryTable()], section, inclusion.place)
            }
        }
        var base = Value(.map([]), at: tree.position)
        for section in References.sections {
            guard let table = sections[section] else { continue }
            base[section] = Value(.map(table.entries), at: tree[section]?.position ?? tree.position)
        }
        return budget.isExhausted ? tree : Merge(dialect: .specification).files(base, tree)
    }

    /// One item of `include`, with its files parsed.
    private struct Inclusion {
        var place: String
        var context: FileContext
        var envFiles: [Value]?
        var documents: [(path: String, raw: Value)] = []
    }

    private mutating func inclusion(
        _ include: Value, _ place: String, _ path: String, _ context: FileContext
    ) -> Inclusion? {
        let names = include["path"]?.list ?? []
        let paths = names.map { FilePath.resolve($0.string ?? "", from: context.directory, home: options.home) }
        guard let first = paths.first else { return nil }
        guard budget.spend(paths.count, on: .includes, at: include.position) else { return nil }
        var inner = context
        (inner.directory, inner.chain) = (FilePath.directory(of: first), context.chain + [path])
        if let directory = include["project_directory"]?.string {
            inner.directory = FilePath.resolve(directory, from: context.directory, home: options.home)
        }
        for (name, path) in zip(names, paths) {
            guard isAllowed(path, name, place) else { return nil }
            guard !inner.chain.contains(path) else {
                findings.error(
                    at: name.position, path: place, "\(path) includes itself, through \(inner.chain.count) files")
                return nil
            }
        }
        var inclusion = Inclusion(place: place, context: inner, envFiles: include["env_file"]?.list)
        for (name, path) in zip(names, paths) {
            guard let raw = parsed(path, shownAs: name.string ?? path, at: name.position, mayBeEmpty: true) else {
                return nil
            }
            inclusion.documents.append((path, raw))
        }
        return inclusion
    }

    private mutating func includedTree(_ inclusion: Inclusion, from directory: String) -> Value? {
        var inner = inclusion.context
        addVariables(to: &inner, envFile: inclusion.envFiles, from: directory)
        var merged: Value?
        for (path, raw) in inclusion.documents {
            guard let tree = tree(raw, path, inner) else { return nil }
            merged = merged.map { Merge(dialect: .specification).files($0, tree) } ?? tree
        }
        guard !budget.isExhausted, var result = merged?.withoutDirectives else { return nil }
        bind(&result, to: inner)
        return result
    }

    /// Ties an included project's services to its own directory and variables, before other files amend them.
    private mutating func bind(_ tree: inout Value, to context: FileContext) {
        guard var services = tree["services"]?.entries else { return }
        for index in services.indices {
            bindEnvironment(of: &services[index], to: context)
            guard let build = services[index].value["build"], build["context"] == nil, context.directory != directory
            else { continue }
            services[index].value["build"]?["context"] = Value(.string(context.directory), at: build.position)
        }
        tree["services"]?.content = .map(services)
    }

    /// Of two included files that define one name, the earlier wins, as in Compose.
    private mutating func add(_ incoming: [Value.Entry], to all: inout EntryTable, _ section: String, _ place: String) {
        for entry in incoming {
            guard let earlier = all[entry.key] else {
                all.set(entry)
                continue
            }
            guard !earlier.hasSameContent(as: entry.value), budget.spend(Extent(of: earlier), at: entry.keyPosition)
            else { continue }
            all.set(entry.key, to: Merge(dialect: .specification).definition(in: section, entry.value, earlier))
            findings.warn(
                .repeatedKey, at: entry.keyPosition, path: "\(section).\(entry.key)",
                "is merged with the definition in \(earlier.position.file), which wins because it is included before "
                    + "\(place). If these are two things, rename one")
        }
    }
}
