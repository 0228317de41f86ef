import Compose
import FoundationEssentials
import SwarmClient
import SwarmCore

/// The flags that say which files make a stack, and what they make.
enum StackSource {
    static let flags: [Flag] = [
        Flag(
            "compose-file", short: "c", .list("strings"),
            "Path to a Compose file, or \"-\" to read from stdin"
        ).offering(.files),
        Flag("profile", .list("strings"), "Enable the services of these profiles"),
        Flag("strict", .bool, "Accept and reject the same files as Docker's client"),
        Flag("allow-outside", .bool, "Allow include and extends to use files outside the project directory"),
    ]

    /// The flags' files, read and merged.
    ///
    /// - Parameter isTranslated: whether `specs` follows, which then tells all errors together.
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
        if let hosted = invocation.hosted { options = hosted.options }
        options.builds = builds
        options.stack = invocation.arguments.first
        do throws(StackFileErrors) {
            let project = try StackLoader.read(names, options, from: invocation.stackFiles)
            // Warnings come first: an unset variable often explains an error. Docker's `stack config` prints none.
            if isTranslated || options.dialect != .docker {
                var warnings = project.warnings.filter { !(builds && $0.isAboutUnusedBuild) }
                if interpolates, !isTranslated { warnings += project.ignoredValues }
                for line in project.notices + warnings.map(\.description) { invocation.console.complain(line) }
            }
            guard isTranslated || project.errors.isEmpty else { throw StackFileErrors(project.errors) }
            return project
        } catch {
            throw failure(error, options.dialect)
        }
    }

    /// The project as the swarm's objects, its warnings told.
    static func specs(_ project: Project, stack: String, _ invocation: Invocation) throws -> StackSpecs {
        let specs: StackSpecs
        do throws(StackFileErrors) {
            specs = try project.specs(stack: stack, from: invocation.stackFiles)
        } catch {
            throw failure(error, project.dialect)
        }
        for warning in specs.warnings { invocation.console.complain(warning.description) }
        return specs
    }

    /// The stack's name: the argument, else what the file says.
    static func name(_ project: Project, _ invocation: Invocation) throws -> String {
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
