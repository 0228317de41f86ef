/// The files and variables of a deployment from the dashboard. A secret of the stack holds it as JSON.
package struct StoredSource: Sendable, Codable, Equatable {
    /// In Base64, by relative path.
    package var files: [String: String] = [:]
    /// The files that hold secrets, and so are never shown again.
    package var hiddenFiles: [String] = []
    package var variables: [String: String] = [:]
    package var build: Bool = false
    package var prune: Bool = false

    package init() {}

    enum CodingKeys: String, CodingKey {
        case files = "Files", hiddenFiles = "HiddenFiles", variables = "Variables", build = "Build", prune = "Prune"
    }
}
