package import SwarmCore

extension ImageDocument {
    private static let changeKeywords: [String] = [
        "CMD", "ENTRYPOINT", "ENV", "EXPOSE", "HEALTHCHECK", "LABEL", "ONBUILD", "STOPSIGNAL", "USER", "VOLUME",
        "WORKDIR",
    ]

    /// Follows the `--change` values of an import or a commit, which are the lines of a Dockerfile without `FROM`.
    package func applying(_ changes: [String]) throws(SwarmError) -> ImageDocument {
        let file = try Dockerfile(changes.joined(separator: "\n"))
        let stage = try Dockerfile("# escape=\(file.escape)\nFROM scratch")
        let plan = try BuildPlan(stage, arguments: [:], target: nil, architecture: "")
        var base = self
        // `ENV` replaces the first entry of a name, which a later one would override.
        var names: Set<String> = []
        base.environment = environment.reversed().filter { names.insert($0.assignment.name).inserted }.reversed()
        // Only a build gets a default `PATH`. A name without a value keeps it out.
        let lacksPath: Bool = !names.contains("PATH")
        if lacksPath { base.environment.append("PATH") }
        var reader = StageReader(plan, 0, base: base, variables: nil, ExpansionBudget())
        for instruction in file.instructions {
            guard Self.changeKeywords.contains(instruction.keyword) else {
                let valid: String = Self.changeKeywords.joined(separator: ", ")
                throw .invalid("\(instruction.keyword) is not a valid change command: use one of \(valid)")
            }
            _ = try instruction.checking { () throws(SwarmError) in try reader.read(instruction) }
        }
        var result: ImageDocument = reader.image
        if lacksPath { result.environment.removeAll { $0 == "PATH" } }
        return result
    }
}
