import Compose
import FoundationEssentials
import SwarmClient
import SwarmCore
import SwarmModel

/// The flags that say which files make a stack, and what they make.
enum StackSource {
    static let flags: [Flag] = [
        Flag(
            "compose-file", short: "c", .list("strings"),
            "Path to a Compose file, or \"-\" to read from stdin"
        ).offering(.files),
        Flag("env-file", .list("stringArray"), "Read variables from these files instead of .env"),
        Flag("profile", .list("strings"), "Enable the services of these profiles"),
        Flag("strict", .bool, "Accept and reject the same files as Docker's client"),
        Flag("allow-outside", .bool, "Allow include and extends to use files outside the project directory"),
    ]

    /// The flags' files, read and merged.
    ///
    /// - Parameter isTranslated: whether a translation follows, which then reports all warnings and errors together.
    static func project(
        _ invocation: Invocation, interpolates: Bool = true, isTranslated: Bool = false, builds: Bool = false
    ) throws -> Project {
        let names = words(invocation.list("compose-file"))
        var options = StackOptions(
            workingDirectory: FileManager.default.currentDirectoryPath,
            environment: invocation.environment, interpolates: interpolates)
        options.dialect = invocation.isOn("strict") ? .docker : .specification
        options.allowsOutsideFiles = invocation.isOn("allow-outside")
        if let home = invocation.environment["HOME"], !home.isEmpty { options.home = home }
        let profiles = words(invocation.list("profile"))
        if !profiles.isEmpty { options.profiles = Set(profiles) }
        options.envFiles = invocation.list("env-file")
        if let hosted = invocation.hosted { options = hosted.options }
        options.builds = builds
        options.stack = invocation.arguments.first
        do throws(StackFileErrors) {
            var project = try StackLoader.read(names, options, from: invocation.stackFiles)
            if builds { project.warnings.removeAll(where: \.isAboutUnusedBuild) }
            guard !isTranslated else { return project }
            // Warnings come first: an unset variable often explains an error. Docker's `stack config` prints none.
            if options.dialect != .docker { warn(of: project, interpolates ? project.ignoredValues : [], invocation) }
            guard project.errors.isEmpty else { throw StackFileErrors(project.errors) }
            return project
        } catch {
            throw failure(error, options.dialect)
        }
    }

    /// What the flags' files make of a stack.
    struct Translated {
        let project: Project
        let name: String
        let specs: StackSpecs
        let builds: [StackBuild]
        /// The deployed services that a key begins to restrict, although the file may be unchanged.
        var restricted: [String] = []
        /// Nil for Docker Engine.
        var level: FeatureLevel?
    }

    /// The files as the swarm's objects. The warnings of all steps are printed together, also before an error.
    static func translated(_ invocation: Invocation) async throws -> Translated {
        var project: Project = try project(invocation, isTranslated: true, builds: invocation.isOn("build"))
        var (builds, warnings): ([StackBuild], [Diagnostic]) = ([], [])
        defer { warn(of: project, warnings, invocation) }
        let name: String = try name(project, invocation)
        if invocation.isOn("build") {
            (builds, warnings) = project.takeBuilds(
                stack: name, from: invocation.stackFiles, variableBytes: SecretFlag.bytes)
        }
        var specs: StackSpecs
        do throws(StackFileErrors) {
            specs = try project.specs(stack: name, from: invocation.stackFiles)
        } catch {
            throw failure(error, project.dialect)
        }
        warnings += specs.warnings
        try await StackIntent.requireManager(invocation)
        let swarm: SwarmLevel? = try await SwarmLevel.read(from: invocation.client)
        swarm?.warn(on: invocation.console)
        var restricted: [String] = []
        if specs.hasAddedSettings || !project.composeRules.isEmpty, !invocation.isOn("apply-all-keys") {
            let label = StackVerbs.label(specs.namespace)
            let deployed: [ServiceSpec] = try await invocation.client.services(filters: [label]).map(\.spec)
            warnings += project.composeRules.keepBehavior(of: deployed, in: &specs)
            if swarm?.level ?? .floor >= .newest {
                let restrictions = specs.newRestrictions(of: deployed)
                warnings += restrictions.map(\.warning)
                restricted = restrictions.map(\.service)
            } else {
                warnings += specs.keepBehavior(of: deployed)
            }
        }
        return Translated(
            project: project, name: name, specs: specs, builds: builds, restricted: restricted, level: swarm?.level)
    }

    private static func warn(of project: Project, _ later: [Diagnostic], _ invocation: Invocation) {
        for line in WarningSummary.lines(project.warnings + later) + project.notices {
            invocation.console.complain(line)
        }
    }

    /// The stack's name: the argument, else what the file says.
    private static func name(_ project: Project, _ invocation: Invocation) throws -> String {
        if let name = invocation.arguments.first { return name }
        guard let name = project.name, !name.isEmpty else {
            throw CommandFailure(
                "the stack has no name: give one after the flags, or write `name:` at the top of the file")
        }
        return name
    }

    private static func failure(_ errors: StackFileErrors, _ dialect: Dialect) -> CommandFailure {
        guard dialect == .docker else {
            let isOutside = errors.diagnostics.contains(where: \.isOutsideProject)
            return CommandFailure(errors.description + (isOutside ? "\nUse --allow-outside to read such files." : ""))
        }
        return CommandFailure(errors.diagnostics.map(\.dockerText).joined(separator: "\n"))
    }

    /// Both `-c a -c b` and `-c a,b`.
    private static func words(_ texts: [String]) -> [String] {
        texts.flatMap { $0.split(separator: ",").map(String.init) }
    }
}
