package import SwarmCore
import SwarmModel

/// The stages of a Dockerfile, and which of them and which images a target needs.
package struct BuildPlan: Sendable {
    /// What `FROM`, `COPY --from` or `RUN --mount=from=` names.
    package enum Source: Sendable, Hashable {
        case scratch
        case stage(Int)
        case image(String)
    }

    struct Stage: Sendable {
        var from: Instruction
        var name: String
        var base: Source
        var platform: String
        var instructions: [Instruction] = []
    }

    let escape: Unicode.Scalar
    let architecture: String
    /// The client's `--build-arg` values.
    let arguments: [String: String]
    /// The predefined arguments, and those before the first stage.
    private(set) var globals: [String: String] = [:]
    private(set) var stages: [Stage] = []
    package private(set) var target: Int = 0
    package let warnings: [String]

    /// `architecture` is the node's, in Go's spelling.
    package init(
        _ file: Dockerfile, arguments: [String: String], target name: String?, architecture: String
    ) throws(SwarmError) {
        (escape, self.architecture, self.arguments, warnings) = (file.escape, architecture, arguments, file.warnings)
        if let frontend = arguments["BUILDKIT_SYNTAX"] { try Dockerfile.checkFrontend(frontend) }
        let name = name.flatMap { $0.isEmpty ? nil : $0 }
        let last = file.instructions.last { $0.keyword == "FROM" }?.arguments.fields.dropFirst(2).first?.lowercased()
        globals["TARGETSTAGE"] = name ?? last ?? "default"
        let platform = ["PLATFORM": "linux/\(architecture)", "OS": "linux", "ARCH": architecture]
        for side in ["BUILD", "TARGET"] {
            for key in platform.keys + ["VARIANT", "OSVERSION"] {
                globals[side + key] = arguments[side + key] ?? platform[key] ?? ""
            }
        }
        let budget = ExpansionBudget()
        for instruction in file.instructions {
            try instruction.checking { () throws(SwarmError) in try add(instruction, budget) }
        }
        guard !stages.isEmpty else { throw .invalid("the Dockerfile has no FROM instruction") }
        target = stages.count - 1
        guard let name else { return }
        guard let index = stages.lastIndex(where: { $0.name == name.lowercased() }) else {
            throw .invalid("target stage \(name.debugDescription) could not be found in the Dockerfile")
        }
        target = index
    }

    /// The images that the Dockerfile itself names for the target. None if it is invalid.
    package var images: [String] { (try? needs([:]).images.keys.sorted()) ?? [] }

    /// The time that a reproducible build gives to its image and files, in seconds.
    package var fixedTime: UInt32? {
        (arguments["SOURCE_DATE_EPOCH"] ?? globals["SOURCE_DATE_EPOCH"]).flatMap { UInt32($0) }
    }

    /// The stages that the target needs, in order, and their images, each with a line that names it.
    ///
    /// The triggers of an image can name further ones, so ask again until `known` has them all.
    package func needs(_ known: [String: ImageDocument]) throws(SwarmError) -> (stages: [Int], images: [String: Int]) {
        var (needed, images): (Set<Int>, [String: Int]) = ([target], [:])
        let budget = ExpansionBudget()
        for index in (0...target).reversed() where needed.contains(index) {
            try stages[index].from.checking { () throws(SwarmError) in try checkPlatform(stages[index].platform) }
            var sources: [(Source, Int)] = [(stages[index].base, stages[index].from.line)]
            for instruction in try instructions(of: index, known, budget) {
                try instruction.checking { () throws(SwarmError) in
                    let mounted = (instruction.flags["mount"] ?? []).compactMap(RunMount.from)
                    for word in (instruction.flags["from"] ?? []) + mounted where !word.isEmpty {
                        sources.append((try source(word, for: index, budget), instruction.line))
                    }
                }
            }
            for (source, line) in sources {
                if case .stage(let earlier) = source { needed.insert(earlier) }
                if case .image(let name) = source { images[name] = line }
            }
        }
        return (needed.sorted(), images)
    }

    /// The triggers of the stage's base, and then its own instructions.
    func instructions(of index: Int, _ known: [String: ImageDocument], _ budget: ExpansionBudget) throws(SwarmError)
        -> [Instruction]
    {
        let stage = stages[index]
        let triggers: [String] =
            switch stage.base {
            case .scratch: []
            case .image(let name): known[name]?.triggers ?? []
            case .stage(let parent): stages[parent].instructions.filter { $0.keyword == "ONBUILD" }.map(\.trigger)
            }
        guard triggers.count <= Dockerfile.maximumInstructions else {
            throw stage.from.refusal("its base has more than \(Dockerfile.maximumInstructions) ONBUILD triggers")
        }
        // Each stage on this base reads them again.
        try stage.from.checking { () throws(SwarmError) in
            try budget.spend(ExpansionBudget.itemBytes * triggers.reduce(0) { $0 + $1.utf8.count })
        }
        return try triggers.map { trigger throws(SwarmError) in
            guard let file = try? Dockerfile(trigger), file.instructions.count == 1,
                var instruction = file.instructions.first, !["FROM", "ONBUILD"].contains(instruction.keyword)
            else { throw stage.from.refusal("its base has an invalid trigger: ONBUILD \(trigger.prefix(200))") }
            (instruction.line, instruction.isTrigger) = (stage.from.line, true)
            return instruction
        } + stage.instructions
    }

    /// What `from=` means in a stage. It is needed before any stage is read, so it sees only the global arguments.
    func source(_ word: String, for stage: Int, _ budget: ExpansionBudget) throws(SwarmError) -> Source {
        let name = try imageName(word, budget)
        guard let index = Int(name) ?? stages.lastIndex(where: { $0.name == name.lowercased() }) else {
            return name == "scratch" ? .scratch : .image(name)
        }
        guard (0..<stage).contains(index) else { throw .invalid("\(name) is not an earlier stage") }
        return .stage(index)
    }

    private func imageName(_ word: String, _ budget: ExpansionBudget) throws(SwarmError) -> String {
        let name = try Expansion(variables: globals, escape: escape, budget: budget).expand(word)
        guard !name.isEmpty else {
            throw .invalid("the image name \(word) is empty: give its ARG a value before the first FROM")
        }
        return name
    }

    private mutating func add(_ instruction: Instruction, _ budget: ExpansionBudget) throws(SwarmError) {
        if instruction.keyword == "FROM" { return try addStage(instruction, budget) }
        guard stages.isEmpty else { return stages[stages.count - 1].instructions.append(instruction) }
        guard instruction.keyword == "ARG" else { throw .invalid("only ARG may come before the first FROM") }
        for (name, fallback) in try instruction.declaredArguments(escape: escape) {
            if let given = arguments[name] {
                globals[name] = given
            } else if let fallback {
                globals[name] = try Expansion(variables: globals, escape: escape, budget: budget).expand(fallback)
            }
        }
    }

    private mutating func addStage(_ instruction: Instruction, _ budget: ExpansionBudget) throws(SwarmError) {
        let words = instruction.arguments.fields
        guard words.count == 1 || words.count == 3 && words[1].uppercased() == "AS" else {
            throw .invalid("write FROM IMAGE or FROM IMAGE AS NAME")
        }
        let name = words.count == 3 ? words[2].lowercased() : "stage-\(stages.count)"
        guard name.first?.isLetter == true, name.isAlphanumeric(or: "-_.")
        else { throw .invalid("the stage name \(name.debugDescription) must be a letter, then letters, digits or -_.") }
        let image = try imageName(words[0], budget)
        let parent = stages.lastIndex { $0.name == image.lowercased() }.map(Source.stage)
        let platform = try Expansion(variables: globals, escape: escape, budget: budget)
            .expand(instruction.flag("platform") ?? "")
        let base: Source = parent ?? (image == "scratch" ? .scratch : .image(image))
        stages.append(Stage(from: instruction, name: name, base: base, platform: platform))
    }

    private func checkPlatform(_ platform: String) throws(SwarmError) {
        guard let wanted = platform.lowercased().split(separator: "/").first(where: { $0 != "linux" }) else { return }
        guard Platform.normalized(architecture: String(wanted)) == architecture else {
            throw .invalid("this node builds for linux/\(architecture) only, not for \(platform)")
        }
    }
}
