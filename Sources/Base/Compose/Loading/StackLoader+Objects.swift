import SwarmCore

/// What a file says of networks, volumes, secrets and configs, and of variables.
extension StackLoader {
    /// One of a file's networks, volumes, secrets or configs.
    private struct Place {
        var name: String
        var kind: String
        var path: String
    }

    private mutating func forEachObject(
        _ tree: inout Value, _ change: (inout StackLoader, inout Value, Place) -> Void
    ) {
        for (section, kind) in [
            ("networks", "network"), ("volumes", "volume"), ("secrets", "secret"), ("configs", "config"),
        ] {
            guard var objects = tree[section], let entries = objects.entries else { continue }
            objects.content = .map(
                entries.map { entry in
                    var entry = entry
                    guard entry.value.entries != nil && entry.value.directive != .reset else { return entry }
                    change(&self, &entry.value, Place(name: entry.key, kind: kind, path: "\(section).\(entry.key)"))
                    return entry
                })
            tree[section] = objects
        }
    }

    /// Makes the paths of secrets and configs absolute, since a file's own directory is theirs.
    ///
    /// Docker finishes the objects of each file, too; where files are merged deeply, an earlier one's `external` may
    /// still be taken back.
    mutating func normalizeObjects(_ tree: inout Value, _ context: FileContext) {
        if !isDocker, var services = tree["services"]?.entries {
            for index in services.indices {
                if context.directory != directory, let files = services[index].value["label_file"]?.list {
                    services[index].value["label_file"]?.content = .list(files.map { absolute($0, context) })
                }
                guard let file = services[index].value[OptionExtension.key]?[MeshSettings.key]?["config"]?.string,
                    MeshSettings.isFile(file)
                else { continue }
                services[index].value[OptionExtension.key]?[MeshSettings.key]?["config"]?.content =
                    .string(FilePath.resolve(file, from: context.directory, home: options.home))
            }
            tree["services"]?.content = .map(services)
        }
        forEachObject(&tree) { loader, object, place in
            let isExternal = loader.isDocker && loader.finish(&object, place)
            guard place.kind == "secret" || place.kind == "config", !isExternal else { return }
            let file = object["file"]
            guard loader.isDocker ? (object["driver"]?.string ?? "").isEmpty : file != nil else { return }
            let text = file?.string ?? ""
            // Docker takes a tilde here for a directory's name.
            let full =
                loader.isDocker
                ? FilePath.joinAbsolute(context.directory, text)
                : FilePath.resolve(text, from: context.directory, home: loader.options.home)
            object["file"] = Value(.string(full), at: file?.position ?? object.position)
        }
    }

    private func absolute(_ path: Value, _ context: FileContext) -> Value {
        guard let text = path.string else { return path }
        return Value(.string(FilePath.resolve(text, from: context.directory, home: options.home)), at: path.position)
    }

    /// Makes `external` a plain flag with a name, and notes what contradicts itself.
    mutating func finishObjects(_ tree: inout Value) {
        forEachObject(&tree) { loader, object, place in _ = loader.finish(&object, place) }
    }

    /// - Returns: whether the object is external.
    private mutating func finish(_ object: inout Value, _ place: Place) -> Bool {
        let (name, kind, path) = (place.name, place.kind, isDocker ? "" : place.path)
        let isExternal = normalizeExternal(&object, name: name, kind: kind, place.path)
        if kind == "volume" && isExternal {
            for key in ["driver", "driver_opts", "labels"] where !(object[key]?.isZero(.string) ?? true) {
                findings.error(
                    at: object.keyPosition(key), path: path,
                    "conflicting parameters \"external\" and \"\(key)\" specified for volume \"\(name)\"")
            }
        }
        if isExternal {
            if kind != "volume" { noteUnused(object, path) }
        } else if let driver = object["driver"]?.string, !driver.isEmpty, kind == "secret" || kind == "config",
            let file = object["file"], file.string != ""
        {
            findings.error(
                at: file.position, path: path,
                "\(kind) \(name): \(kind).driver and \(kind).file conflict; only use \(kind).driver")
        }
        return isExternal
    }

    /// Docker passes over whatever else is said of an external object.
    private mutating func noteUnused(_ object: Value, _ path: String) {
        guard !isDocker else { return }
        for entry in object.entries ?? []
        where !["external", "name"].contains(entry.key) && !entry.key.hasPrefix("x-") {
            findings.warn(
                entry.key == "driver" ? .redundant : .externalObject, at: entry.keyPosition,
                path: "\(path).\(entry.key)",
                "has no effect: this is external, so it is used as it is; set `external: false` to create it")
        }
    }

    private mutating func normalizeExternal(
        _ object: inout Value, name: String, kind: String, _ path: String
    ) -> Bool {
        guard let external = object["external"] else { return false }
        if let flag = external.bool, !flag {
            object["external"] = nil
            return false
        }
        if let old = external["name"]?.string, !old.isEmpty {
            if !(object["name"]?.isZero(.string) ?? true), isDocker || object["name"]?.string != old {
                findings.error(
                    at: external.position, path: isDocker ? "" : path,
                    "\(kind) \(name): \(kind).external.name and \(kind).name conflict; only use \(kind).name")
            }
            findings.warn(
                .docker, at: external.position, path: isDocker ? "" : path,
                "\(kind) \(name): \(kind).external.name is deprecated in favor of \(kind).name")
            object["name"] = Value(.string(old), at: external.position)
        } else if object["name"]?.isZero(.string) ?? true {
            object["name"] = Value(.string(name), at: external.position)
        }
        object["external"] = Value(.bool(true), at: external.position)
        return true
    }

    // MARK: Variables

    /// Adds the variables of `--env-file`, or else those of `.env`, which Docker does not read.
    mutating func addProjectVariables(to context: inout FileContext) {
        guard !options.envFiles.isEmpty else {
            if !isDocker { addVariables(to: &context) }
            return
        }
        let paths = options.envFiles.map { FilePath.resolve($0, from: options.workingDirectory, home: options.home) }
        addVariables(of: paths.map { ($0, nil) }, areNamed: true, to: &context)
        // Whoever names a file needs no notice that it is read.
        context.origins = [:]
    }

    /// Adds the variables of `.env` to a context, below those that it has.
    ///
    /// - Parameters:
    ///   - context: gets the variables.
    ///   - envFile: the files to read in place of the directory's `.env`.
    ///   - base: where their relative paths start.
    mutating func addVariables(to context: inout FileContext, envFile: [Value]? = nil, from base: String = "") {
        let named: [(path: String, position: Position?)] =
            envFile?.compactMap { file in
                file.string.map { (FilePath.resolve($0, from: base, home: options.home), file.position) }
            } ?? [(FilePath.join(context.directory, ".env"), nil)]
        addVariables(of: named, areNamed: envFile != nil, to: &context)
    }

    private mutating func addVariables(
        of paths: [(path: String, position: Position?)], areNamed: Bool, to context: inout FileContext
    ) {
        var scope = VariableScope(project: context.variables)
        for (path, position) in paths {
            guard context.dotenvPaths.insert(path).inserted || areNamed else { continue }
            guard let bytes = areNamed ? variableBytes(path, shownAs: path, at: position) : implicitDotenv(path)
            else { continue }
            guard budget.spend(bytes.count, on: .text, at: position ?? Position(file: path)) else { return }
            let reading = EnvironmentFile.dotenv(bytes, scope: scope, budget: budget)
            budget.locate(at: Position(file: path))
            // Docker reads no `.env`, so one that nobody named must not stop a deployment.
            findings.add(
                areNamed
                    ? VariableFile.errors(reading.problems, path: path)
                    : VariableFile.warnings(reading.problems, path: path, prefix: "line skipped: "))
            findings.add(VariableFile.warnings(reading.warnings, path: path))
            usedVariables.formUnion(reading.used)
            for case (let name, let value?) in reading.entries where scope.project[name] == nil {
                (context.variables[name], context.origins[name], scope.earlier[name]) = (value, path, value)
            }
        }
    }

    /// A `.env` that nobody named need not be there, and may be a directory such as a Python environment.
    private mutating func implicitDotenv(_ path: String) -> [UInt8]? {
        if let known = variableFileBytes[path] { return known }
        do throws(SwarmError) {
            guard try files.read(path, atMost: StackLimits.fileBytesMax).count > StackLimits.fileBytesMax else {
                return variableBytes(path, shownAs: path, at: nil)
            }
            findings.warn(
                .unreadVariableFile, at: nil, "\(path) is not read: it is larger than \(StackLimits.fileBytesMax) bytes"
            )
        } catch {
            if error.code != .notFound && error.reason != .isDirectory {
                findings.warn(.unreadVariableFile, at: nil, "\(error.description); its variables are not used")
            }
        }
        return nil
    }

    /// The bytes of a file of variables, which is read and counted once.
    mutating func variableBytes(
        _ path: String, shownAs name: String, at position: Position?, _ place: String = ""
    ) -> [UInt8]? {
        if let known = variableFileBytes[path] { return known }
        variableFileBytes[path] = bytes(path, shownAs: name, at: position, place)
        return variableFileBytes[path]
    }

    mutating func noteAsked(_ name: String, isRequired: Bool = false) {
        let use = VariableUse(requirement: isRequired ? "" : nil)
        askedVariables.merge([name: use], uniquingKeysWith: VariableUse.merged)
    }

    /// Records that these variables were used, and which of them came from a `.env` file.
    mutating func noteUse(of names: some Sequence<String>, _ context: FileContext) {
        for name in names {
            usedVariables.insert(name)
            if let path = context.origins[name] { usedFromFiles[path, default: []].insert(name) }
        }
    }

    /// Gives files the stack's name as the specification's variable: what was asked for, what the environment says, the
    /// last file's `name`.
    mutating func nameProject(_ files: [Value], _ context: inout FileContext) {
        guard !isDocker else { return }
        var variables = context.variables
        defer { context.variables = variables }
        if options.stack == nil { noteUse(of: [Project.nameVariable], context) }
        context.origins[Project.nameVariable] = nil
        if let stack = options.stack {
            variables[Project.nameVariable] = stack
        } else if (variables[Project.nameVariable] ?? "").isEmpty,
            let name = files.compactMap({ $0["name"]?.string }).last
        {
            var interpolation = Interpolation(.specification, variables)
            // What is wrong with it is told where the file is checked.
            variables[Project.nameVariable] = options.interpolates ? try? interpolation.substitute(name) : name
        }
    }

    /// Warns if the stack's name overrides the one that the environment gives, or that one overrides the file's.
    mutating func noteOverridden(name given: String?, of document: Value) {
        guard let given, !given.isEmpty else { return }
        let variable: String = Project.nameVariable
        if let stack = options.stack {
            let isUsed: Bool = askedVariables[variable] != nil
            // A `.env` that is shared with docker compose often has a name that nothing here reads.
            guard stack != given, isUsed || options.environment[variable] != nil else { return }
            findings.warn(
                .overriddenProjectName(isUsed: isUsed), at: nil,
                "\(variable)=\(given) is overridden by the stack's name, \(stack)"
                    + (isUsed ? ", also as ${\(variable)} in the files; to keep the value, use another variable" : ""))
        } else if options.interpolates, let name = document["name"], let own = name.string, own != given {
            findings.warn(
                .overriddenProjectName(isUsed: true), at: name.position, path: "name",
                "is overridden by \(variable)=\(given); unset it to use the name \(own)")
        }
    }
}
