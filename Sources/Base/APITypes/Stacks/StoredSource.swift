/// The files and variables of a deployment from the dashboard. A secret of the stack holds it as JSON.
package struct StoredSource: Sendable, Codable, Equatable {
    /// In Base64, by relative path.
    package var files: [String: String] = [:]
    /// The files that are not shown again: those with secrets, and those that were too large to be in `files`.
    package var hiddenFiles: [String] = []
    package var variables: [String: String] = [:]
    package var build: Bool = false
    package var prune: Bool = false

    package init() {}

    enum CodingKeys: String, CodingKey {
        case files = "Files", hiddenFiles = "HiddenFiles", variables = "Variables", build = "Build", prune = "Prune"
    }
}
