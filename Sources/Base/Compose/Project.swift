import SwarmModel

/// What stack files say, with everything resolved: variables, aliases, extensions, includes, merges, short forms.
package struct Project: Sendable {
    /// In canonical form; see `Shape`.
    package var document: Value
    package var dialect: Dialect
    /// The environment, with what `.env` adds to it; configs and secrets may take their content from it.
    package var variables: [String: String]
    package var warnings: [Diagnostic]
    /// What is wrong with the files; empty after `StackLoader.load`.
    package var errors: [Diagnostic] = []
    /// Which variables came from `.env` files; names only.
    package var notices: [String] = []
    /// The secrets that builds name, also in services whose profile is not active.
    var buildSecretKeys: Set<String> = []
    /// The variables that the files read, by name.
    package var askedVariables: [String: VariableUse] = [:]
    /// The variables whose values were used, also in files of variables.
    var usedVariables: Set<String> = []
    /// The paths of the stack files and files of variables that were read.
    var pathsRead: Set<String> = []
    /// The paths of the files of variables, also of those that no active service names.
    var variableFiles: Set<String> = []
    /// By the services' keys.
    var labelledOptions: [String: ServiceOptions] = [:]
    /// Where relative paths start.
    var directory: String = "/"
    /// The path of the first stack file. It is nil for the standard input.
    var mainFile: String?
    package var composeRules = ComposeRules()

    /// What the specification calls the stack's name among a file's variables.
    package static let nameVariable = "COMPOSE_PROJECT_NAME"

    /// The stack's name as far as files and environment tell.
    package var name: String? { dialect == .docker ? nil : variables[Self.nameVariable] }

    /// The paths of the files that hold variables or the content of secrets.
    var privateFiles: Set<String> {
        variableFiles.union((document["secrets"]?.entries ?? []).compactMap { $0.value["file"]?.string })
    }

    /// The project as `docker stack config` prints it.
    package var rendered: String { StackWriter.write(document, dialect: dialect) }
}
