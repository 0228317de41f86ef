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
        for written in file.instructions {
            let instruction: Instruction = try Self.literalIfUnreadable(written, reader.expansion)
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

    /// Docker refuses `ENV A=b c` and `LABEL a=it's`. Earlier releases took all after the `=` as the value.
    private static func literalIfUnreadable(
        _ instruction: Instruction, _ expansion: Expansion
    ) throws(SwarmError) -> Instruction {
        guard ["ENV", "LABEL"].contains(instruction.keyword), (try? instruction.pairs(expansion)) == nil,
            case (let name, let value?) = instruction.arguments.assignment
        else { return instruction }
        let special: [Unicode.Scalar] = ["\"", "$", expansion.escape]
        let quoted: String = value.unicodeScalars.map { (special.contains($0) ? "\(expansion.escape)" : "") + "\($0)" }
            .joined()
        return try Instruction(
            "\(instruction.keyword) \(name)=\"\(quoted)\"", line: instruction.line, escape: expansion.escape)
    }
}
