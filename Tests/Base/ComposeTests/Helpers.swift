import SwarmCore
import Testing

@testable import Compose

/// Loads texts as files of a project in /p. The JSON schema must accept them if they can be deployed.
func load(
    _ text: String, _ dialect: Dialect = .specification, environment: [String: String] = Fixtures.environment,
    profiles: Set<String>? = nil, files: [String: String] = [:], names: [String] = ["stack.yml"]
) throws(StackFileErrors) -> Project {
    var all = FilesInMemory(["/p/stack.yml": text])
    for (path, content) in files { all.files[path] = Array(content.utf8) }
    let options = StackOptions(
        dialect: dialect, workingDirectory: "/p", environment: environment, profiles: profiles)
    let project = try StackLoader.load(names, options, from: all)
    if SchemaValidator.isInstalled, dialect == .specification {
        for bytes in names.compactMap({ all.files[FilePath.join(absolute: "/p", $0)] }) {
            #expect(throws: Never.self) {
                let problems = try SchemaValidator.document(bytes).map(SchemaValidator.problems(in:)) ?? []
                #expect(problems.isEmpty || !project.isDeployable(from: all), "the schema rejects \(text): \(problems)")
            }
        }
    }
    return project
}

/// The complaints about a text, one a line; empty when there are none.
func errors(
    _ text: String, _ dialect: Dialect = .specification, files: [String: String] = [:],
    names: [String] = ["stack.yml"]
) -> [String] {
    do throws(StackFileErrors) {
        _ = try load(text, dialect, files: files, names: names)
        return []
    } catch {
        return error.diagnostics.map(\.description)
    }
}

/// What a text brings about under the name `st`.
func specs(
    _ text: String, _ dialect: Dialect = .specification, files: [String: String] = [:]
) throws -> StackSpecs {
    var all = FilesInMemory()
    for (path, content) in files { all.files[path] = Array(content.utf8) }
    return try load(text, dialect, files: files).specs(stack: "st", from: all)
}
