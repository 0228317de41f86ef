import SwarmCore

/// Reads stack files and what they name, and makes one project of them.
package struct StackLoader {
    let options: StackOptions
    let files: any StackFiles
    /// Where relative paths start, and what `include` and `extends` must not leave.
    let directory: String
    var findings = Findings()
    var ignoredOptions: Set<String> = []
    var deprecatedOptions: [String: String] = [:]
    private var pathsRead: Set<String> = []
    private var oversizedPaths: Set<String> = []
    /// The files that were parsed, by their path and name, with their size.
    private var documents: [[String]: (raw: Value, extent: Extent, fileBytes: Int)] = [:]
    let budget = StackBudget()
    /// The contents of files of variables, by path.
    var variableFileBytes: [String: [UInt8]] = [:]
    /// The same files parsed, by format and path, with the variables that they could refer to.
    var variableFiles: [String: (scope: VariableScope, file: VariableFile)] = [:]
    /// The included project that names a file of variables, by the place and the text of that name.
    var includedContexts: [String: FileContext] = [:]
    var literalValues: [LiteralValue] = []
    /// The variables that were used, by the path of the `.env` file that they came from.
    var usedFromFiles: [String: Set<String>] = [:]
    var askedVariables: [String: VariableUse] = [:]
    var usedVariables: Set<String> = []
    /// What the files name, section by section, usable or not; nil once a file could not be read, whose names nobody
    /// knows.
    var names: [String: Set<String>]? = [:]
    /// The services of the files that `extends` names, by path, with the variables that they were read with.
    var extendedFiles: [String: (variables: [String: String], services: EntryTable?)] = [:]
    var inheritance = Inheritance()
    /// The names that a file lists without a definition, which another file must give.
    var bareNames: [(section: String, entry: Value.Entry)] = []
    var dockerVerdict = DockerVerdict()

    init(_ options: StackOptions, _ files: any StackFiles, directory: String) {
        (self.options, self.files, self.directory) = (options, files, directory)
    }

    var isDocker: Bool { options.dialect == .docker }

    /// Loads the files, later ones over earlier ones.
    ///
    /// - Parameters:
    ///   - names: as given with `-c`: paths, or `-` for standard input.
    ///   - options: whose rules, and what of the process matters.
    ///   - files: where bytes come from.
    /// - Throws: every error of all files at once.
    package static func load(
        _ names: [String], _ options: StackOptions, from files: any StackFiles
    ) throws(StackFileErrors) -> Project {
        let project = try read(names, options, from: files)
        guard project.errors.isEmpty else { throw StackFileErrors(project.errors) }
        return project
    }

    /// Loads the files as far as they can be; what is wrong is in the project's `errors`, for translating it to add to.
    ///
    /// - Throws: when there is nothing to go on with, or Docker would not go on.
    package static func read(
        _ names: [String], _ options: StackOptions, from files: any StackFiles
    ) throws(StackFileErrors) -> Project {
        guard let first = names.first else {
            throw StackFileErrors([Diagnostic(.error, at: nil, "Specify a Compose file (with --compose-file)")])
        }
        let working = options.workingDirectory
        let directory = first == "-" ? working : FilePath.directory(of: FilePath.join(absolute: working, first))
        var loader = StackLoader(options, files, directory: directory)
        let raw = names.enumerated().compactMap { index, name in
            let path = name == "-" ? name : FilePath.join(absolute: working, name)
            return loader.parsed(path, shownAs: name, at: nil, mayBeEmpty: index > 0 && name != "-")
                .map { (path: path, value: $0) }
        }
        var context = FileContext(directory: directory, variables: options.environment, chain: [])
        loader.addProjectVariables(to: &context)
        let givenName: String? = context.variables[Project.nameVariable]
        loader.nameProject(raw.map(\.value), &context)
        loader.dockerVerdict = DockerVerdict(raw.map(\.value), context, warnings: loader.findings.warnings)
        var merged: Value?
        var minor: Int?
        for file in raw {
            guard let tree = loader.tree(file.value, file.path, context) else { continue }
            if loader.isDocker { loader.checkVersions(tree, &minor) }
            merged = merged.map { Merge(dialect: options.dialect).files($0, tree) } ?? tree
        }
        try loader.budget.check()
        if loader.isDocker || merged == nil { try loader.findings.check() }
        guard var document = loader.isDocker ? merged : merged?.withoutDirectives else {
            throw StackFileErrors([Diagnostic(.error, at: nil, "no stack file was read")])
        }
        let buildSecretKeys = Project.buildSecretKeys(in: document)
        let written: Value = document
        let outdated: Set<Diagnostic> = loader.isDocker ? [] : loader.warningsOfRemovedKeys(in: document)
        if !loader.isDocker {
            loader.findings.isFollowing = true
            loader.checkMerged(&document)
            document = try loader.finished(document, context)
            loader.noteOverridden(name: givenName, of: written)
        } else {
            loader.findings.add(OptionExtension.warningsForDocker(document))
        }
        loader.findings.add(StrayOptions.warnings(document, written: written))
        loader.noteOptions()
        // Those of a service whose profile is not active have not been read.
        let envFiles = (written["services"]?.entries ?? []).flatMap { $0.value["env_file"]?.list ?? [] }
            .compactMap { $0.string ?? $0["path"]?.string }
            .map { FilePath.resolve($0, from: directory, home: options.home) }
        // `.env` is private also if other files take its place.
        let replaced: [String] = options.envFiles.isEmpty ? [] : [FilePath.join(directory, ".env")]
        return Project(
            document: document, dialect: options.dialect, variables: context.variables,
            warnings: loader.findings.warnings.filter { !outdated.contains($0) }, errors: loader.findings.errors,
            notices: loader.notices,
            buildSecretKeys: buildSecretKeys, askedVariables: loader.askedVariables,
            usedVariables: loader.usedVariables, pathsRead: loader.pathsRead,
            variableFiles: Set(loader.variableFileBytes.keys).union(envFiles + replaced),
            labelledOptions: Project.labelledOptions(in: written), directory: directory,
            mainFile: first == "-" ? nil : FilePath.join(absolute: working, first),
            composeRules: ComposeRules(written, literalValues: loader.literalValues))
    }

    private var notices: [String] {
        usedFromFiles.sorted { $0.key < $1.key }.map { path, names in
            let file = options.isUploaded ? UploadedFiles.name(of: path) : path
            return "using \(names.sorted().joined(separator: ", ")) from \(file) (docker stack deploy and --strict do "
                + "not read this file)"
        }
    }

    // MARK: Files

    /// What is the same for one file and all that it leads to.
    struct FileContext {
        var directory: String
        var variables: [String: String]
        /// The files that led here, for cycles.
        var chain: [String]
        /// The `.env` file that a variable came from, by its name.
        var origins: [String: String] = [:]
        /// The `.env` files that `variables` has all of.
        var dotenvPaths: Set<String> = []
    }

    /// The bytes of a file; nil when it cannot be read, which is noted.
    mutating func bytes(_ path: String, shownAs name: String, at position: Position?, _ place: String = "")
        -> [UInt8]?
    {
        guard budget.spend(pathsRead.insert(path).inserted ? 1 : 0, on: .files, at: position) else { return nil }
        if !oversizedPaths.contains(path) {
            let bytes: [UInt8]
            do throws(SwarmError) {
                bytes = try files.read(path, atMost: StackLimits.fileBytesMax)
            } catch {
                findings.error(at: position, path: place, error.description)
                return nil
            }
            guard budget.spend(bytes.count, on: .fileBytes, at: position) else { return nil }
            if bytes.count <= StackLimits.fileBytesMax { return bytes }
            oversizedPaths.insert(path)
        }
        findings.error(
            at: position, path: place,
            "the file \(name) is too large: at most \(StackLimits.fileBytesMax) bytes are read; split it")
        return nil
    }

    /// A file's tree, checked, in canonical form, with its includes and extensions put in; nil when it has errors
    /// that leave nothing to go on with.
    mutating func tree(_ raw: Value, _ path: String, _ context: FileContext) -> Value? {
        guard var tree = checked(isDocker ? raw : withoutBareNames(raw), context) else { return nil }
        if isDocker {
            resolveEnvironment(&tree, context)
            return tree
        }
        tree = included(tree, path, context)
        return extended(tree, path, context)
    }

    /// A file that only adds to another may be empty.
    mutating func parsed(_ path: String, shownAs name: String, at position: Position?, mayBeEmpty: Bool) -> Value? {
        let value = document(path, shownAs: name, at: position, mayBeEmpty: mayBeEmpty && !isDocker)
        if value == nil { names = nil }
        for section in References.sections where names != nil {
            names?[section, default: []].formUnion((value?[section]?.entries ?? []).map(\.key))
        }
        return value
    }

    private mutating func document(
        _ path: String, shownAs name: String, at position: Position?, mayBeEmpty: Bool
    ) -> Value? {
        if let (raw, extent, fileBytes) = documents[[path, name]], path != "-" {
            return budget.spend(fileBytes, on: .fileBytes, at: position) && budget.spend(extent, at: position)
                ? raw : nil
        }
        guard let bytes = bytes(path, shownAs: name, at: position) else { return nil }
        do throws(YAMLProblem) {
            let (document, reader) = try YAMLReader.parse(bytes, file: name, allowsRepeatedMerges: !isDocker)
            for duplicate in reader.duplicates { findings.error(at: duplicate.position, duplicate.message) }
            for warning in reader.warnings where !isDocker {
                findings.warn(.repeatedMerge, at: warning.position, warning.message)
            }
            if let extra = reader.extraDocument, !isDocker {
                findings.warn(.extraDocument, at: extra.position, extra.message)
            }
            if document == nil, mayBeEmpty { return Value(.map([]), at: Position(file: name)) }
            guard let document, document.entries != nil else {
                findings.error(
                    at: document?.position ?? Position(file: name), "top-level object must be a mapping")
                return nil
            }
            let extent = Extent(of: document)
            documents[[path, name]] = (document, extent, bytes.count)
            return budget.spend(extent, at: position ?? document.position) ? document : nil
        } catch {
            // A file that fails has cost as much as one that is read, and may be included again.
            budget.spend(error.valueCount, on: .values, at: error.position)
            findings.error(at: error.position, isDocker ? "yaml: \(error.message)" : error.message)
            return nil
        }
    }

    /// The checked tree of a file, without its includes and extensions.
    mutating func checked(_ raw: Value, _ context: FileContext) -> Value? {
        guard let minor = minorVersion(raw) else { return nil }
        var checker = Checker(
            options, minorVersion: minor, directory: context.directory, projectDirectory: directory,
            variables: context.variables, budget: budget)
        let tree = checker.check(raw, .object(TopShape.object), Path())
        findings.add(checker.findings.diagnostics)
        noteUse(of: checker.usedVariables, context)
        askedVariables.merge(checker.interpolation.asked, uniquingKeysWith: VariableUse.merged)
        ignoredOptions.formUnion(checker.ignoredOptions)
        deprecatedOptions.merge(checker.deprecatedOptions) { first, _ in first }
        guard var tree, !budget.isExhausted else { return nil }
        normalizeObjects(&tree, context)
        return tree
    }

    /// The 3.x that a file declares; nil when Docker would refuse it.
    private mutating func minorVersion(_ raw: Value) -> Int? {
        let newest = 13
        guard isDocker, let version = raw["version"] else { return newest }
        guard let text = version.string else {
            findings.error(
                at: version.position,
                version.isNull ? "unsupported Compose file version: <nil>" : "version must be a string")
            return nil
        }
        if text == "" || text == "3" { return newest }
        guard text.hasPrefix("3."), let minor = Int(text.dropFirst(2)), (0...newest).contains(minor),
            text == "3.\(minor)"
        else {
            findings.error(at: version.position, "unsupported Compose file version: \(text)")
            return nil
        }
        return minor
    }

    mutating func checkVersions(_ tree: Value, _ minor: inout Int?) {
        let own = tree["version"]?.string.flatMap { $0.isEmpty || $0 == "3" ? 13 : Int($0.dropFirst(2)) } ?? 13
        if let minor, minor != own {
            findings.error(
                at: tree["version"]?.position ?? tree.position,
                "version mismatched between two composefiles : 3.\(minor) and 3.\(own)")
        }
        minor = minor ?? own
    }

    /// Docker's two lines.
    private mutating func noteOptions() {
        if !ignoredOptions.isEmpty {
            let kind: WarningKind = ignoredOptions == ["build"] ? .unusedBuild : .docker
            findings.warn(
                kind, at: nil, "Ignoring unsupported options: \(ignoredOptions.sorted().joined(separator: ", "))")
        }
        if !deprecatedOptions.isEmpty {
            let hints = deprecatedOptions.sorted { $0.key < $1.key }.map { "\($0.key): \($0.value)" }
            findings.warn(.docker, at: nil, "Ignoring deprecated options:\n\n" + hints.joined(separator: "\n\n"))
        }
    }

    // MARK: The specification's last steps

    /// What is done once with all files merged.
    private mutating func finished(_ document: Value, _ context: FileContext) throws(StackFileErrors) -> Value {
        var document = document
        finishObjects(&document)
        if document["services"]?.entries?.contains(where: { $0.value["profiles"] != nil }) == true {
            noteAsked("COMPOSE_PROFILES")
        }
        let dropped = selectProfiles(&document, context.variables)
        findings.add(OptionExtension.expand(&document, checksValues: options.interpolates))
        if options.profiles == nil { noteUse(of: ["COMPOSE_PROFILES"], context) }
        let contents = ["secrets", "configs"].flatMap { document[$0]?.entries ?? [] }
        noteUse(of: contents.compactMap { $0.value["environment"]?.string }, context)
        for name in contents.compactMap({ $0.value["environment"]?.string }) { noteAsked(name, isRequired: true) }
        resolveEnvironment(&document, context)
        try budget.check()
        References.check(document, dropped, named: findings.hasErrors ? names : [:], &findings)
        if options.interpolates {
            let stack: String? = options.stack
            findings.add(SidecarKeys(document, stack: stack).errors + MeshStack(document, stack: stack ?? "").errors)
        }
        return document
    }

    /// - Returns: the profiles of each service that is left out.
    private func selectProfiles(
        _ document: inout Value, _ variables: [String: String]
    ) -> [String: [String]] {
        guard let services = document["services"]?.entries else { return [:] }
        let named = variables["COMPOSE_PROFILES"]?.split(separator: ",").map { String($0).trimmed }
        let active = options.profiles ?? Set(named ?? [])
        let kept = services.filter { service in
            guard let profiles = service.value["profiles"]?.list, !profiles.isEmpty else { return true }
            return active.contains("*") || profiles.contains { $0.string.map(active.contains) ?? false }
        }
        guard kept.count < services.count, let value = document["services"] else { return [:] }
        document["services"] = Value(.map(kept), at: value.position)
        let names = Set(kept.map(\.key))
        return services.filter { !names.contains($0.key) }.reduce(into: [:]) { dropped, service in
            dropped[service.key] = service.value["profiles"]?.list?.compactMap(\.string)
        }
    }
}

extension FilePath {
    /// An absolute path stays, a relative one is taken from a directory.
    static func join(absolute directory: String, _ path: String) -> String {
        path.hasPrefix("/") ? clean(path) : join(directory, path)
    }

    /// The same, where an absolute path is left as it is written.
    static func joinAbsolute(_ directory: String, _ path: String) -> String {
        path.hasPrefix("/") ? path : join(directory, path)
    }
}
