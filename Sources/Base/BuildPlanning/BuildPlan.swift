package import SwarmCore

/// The stages of a Dockerfile that a target needs, and the images that they read.
package struct BuildPlan: Sendable {
    /// What `FROM`, `COPY --from` or `RUN --mount=from=` names.
    enum Source: Sendable, Hashable {
        case scratch
        case stage(Int)
        case image(String)
    }

    struct Step: Sendable {
        var instruction: Dockerfile.Instruction
        /// Of `COPY --from`, which is no longer among the flags.
        var copies: Source?
        /// These are no longer among the flags either.
        var mounts: [RunMount] = []
        var mounted: [Source?] = []
    }

    struct Stage: Sendable {
        var name: String
        var base: Source
        var steps: [Step] = []

        var mounted: [Source] { steps.flatMap(\.mounted).compactMap(\.self) }
        var sources: [Source] { [base] + steps.compactMap(\.copies) + mounted }
    }

    let escape: Character
    /// The `ARG` instructions before the first stage, with their values expanded.
    private(set) var globals: [(name: String, value: String?)] = []
    private(set) var stages: [Stage] = []
    package private(set) var target = 0
    private var expansion: Expansion
    private let platform: String
    private let arguments: [String: String]

    /// `architecture` is the node's, in Go's spelling.
    package init(
        _ file: Dockerfile, arguments: [String: String], target name: String?, architecture: String
    ) throws(SwarmError) {
        (escape, platform, self.arguments) = (file.escape, "linux/\(architecture)", arguments)
        expansion = Expansion(variables: [:])
        for side in ["BUILD", "TARGET"] {
            for (key, value) in ["PLATFORM": platform, "OS": "linux", "ARCH": architecture] {
                expansion.variables[side + key] = arguments[side + key] ?? value
            }
        }
        for instruction in file.instructions {
            do { try add(instruction, arguments) } catch { throw instruction.refusal(error.message) }
        }
        guard !stages.isEmpty else { throw Self.invalid("the Dockerfile has no FROM instruction") }
        target = stages.count - 1
        guard let name, !name.isEmpty else { return }
        guard let index = stages.firstIndex(where: { $0.name == name.lowercased() }) else {
            throw Self.invalid("target stage \(name.debugDescription) could not be found in the Dockerfile")
        }
        target = index
    }

    /// The images that the build reads, as the Dockerfile names them.
    package var images: [String] {
        Set(
            needed(by: target).flatMap { stages[$0].sources }.compactMap {
                if case .image(let name) = $0 { name } else { nil }
            }
        )
        .sorted()
    }

    /// The stages that a `RUN` mounts, in the order in which to build them before the target.
    ///
    /// buildah 1.28 mounts the base of a stage whose last step was cached, so a mounted stage has to be an image.
    package var mountedStages: [Int] {
        Set(needed(by: target).flatMap { stages[$0].mounted }.compactMap(Self.stage)).sorted()
    }

    /// The paths in the context that a `RUN` mounts.
    package var mountedPaths: Set<String> {
        let mounts = needed(by: target).flatMap { stages[$0].steps }.flatMap(\.mounts)
        return Set(mounts.filter(\.bindsContext).map(\.sourcePath))
    }

    /// Throws if a mount or a trigger could reach the node's files.
    package func checkConfined() throws(SwarmError) {
        for step in needed(by: target).flatMap({ stages[$0].steps }) {
            if let reason = step.mounts.lazy.compactMap(\.hostAccess).first {
                throw SwarmError(.permissionDenied, step.instruction.refusal(reason).message)
            }
            if step.instruction.keyword == "ONBUILD" { try Self.checkConfined(trigger: step.instruction.text) }
        }
    }

    /// buildah runs an `ONBUILD` trigger as it is written.
    package static func checkConfined(trigger: String) throws(SwarmError) {
        let letters = trigger.lowercased().filter { !"\"'\\`".contains($0) }
        guard letters.contains("--mount") || letters.contains("--from") else { return }
        throw SwarmError(
            .permissionDenied, "[host-path] an ONBUILD trigger uses --mount or --from: write it as an instruction")
    }

    /// A stage's `ARG` instruction, followed by the values that it gets from the client or from a global one.
    func inputs(ofArgument instruction: Dockerfile.Instruction) -> [String] {
        let names = instruction.arguments.shellWords.map(\.assignment).map { name, _ in name }
        return [instruction.text] + names.map { (arguments[$0] ?? expansion.variables[$0]).map { "=" + $0 } ?? "" }
    }

    /// The stage and all that it depends on. A stage depends only on earlier ones.
    func needed(by last: Int) -> [Int] {
        var needed: Set = [last]
        for index in (0...last).reversed() where needed.contains(index) {
            needed.formUnion(stages[index].sources.compactMap(Self.stage))
        }
        return needed.sorted()
    }

    private static func stage(_ source: Source) -> Int? { if case .stage(let index) = source { index } else { nil } }

    private mutating func add(_ instruction: Dockerfile.Instruction, _ arguments: [String: String]) throws(SwarmError) {
        if instruction.keyword == "FROM" { return try addStage(instruction) }
        guard stages.isEmpty else { return stages[stages.count - 1].steps.append(try step(instruction)) }
        guard instruction.keyword == "ARG" else { throw Self.invalid("only ARG may come before the first FROM") }
        for (name, fallback) in instruction.arguments.shellWords.map(\.assignment) {
            var value = arguments[name]
            if value == nil, let fallback { value = try expansion.expand(fallback) }
            if let value { expansion.variables[name] = value }
            globals.append((name, expansion.variables[name]))
        }
    }

    private mutating func addStage(_ instruction: Dockerfile.Instruction) throws(SwarmError) {
        for (flag, value) in instruction.flags.map(\.assignment) {
            let wanted = try expansion.expand(value ?? "")
            guard flag == "--platform" else { throw Self.invalid("unknown flag \(flag)") }
            guard wanted.isEmpty || wanted == platform || wanted.hasPrefix(platform + "/") else {
                throw Self.invalid("this node builds for \(platform) only, not for \(wanted)")
            }
        }
        let words = instruction.arguments.shellWords
        guard words.count == 1 || words.count == 3 && words[1].uppercased() == "AS" else {
            throw Self.invalid("write FROM IMAGE or FROM IMAGE AS NAME")
        }
        let name = words.count == 3 ? words[2].lowercased() : "stage-\(stages.count)"
        guard name.first?.isLetter == true,
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }),
            !stages.contains(where: { $0.name == name })
        else { throw Self.invalid("the stage name \(name.debugDescription) is invalid or already used") }
        stages.append(Stage(name: name, base: try source(words[0], before: stages.count, allowsIndex: false)))
    }

    private func source(_ word: String, before end: Int, allowsIndex: Bool = true) throws(SwarmError) -> Source {
        let name = try expansion.expand(word)
        guard !name.isEmpty else { throw Self.invalid("the image name \(word) is empty: give its ARG a value") }
        if let index = stages[..<end].firstIndex(where: { $0.name == name.lowercased() }) { return .stage(index) }
        if allowsIndex, let index = Int(name) ?? stages.firstIndex(where: { $0.name == name.lowercased() }) {
            guard (0..<end).contains(index) else { throw Self.invalid("\(name) is not an earlier stage") }
            return .stage(index)
        }
        return name == "scratch" ? .scratch : .image(name)
    }

    private func step(_ instruction: Dockerfile.Instruction) throws(SwarmError) -> Step {
        var step = Step(instruction: instruction)
        step.instruction.flags = []
        for flag in instruction.flags {
            // buildah would remove quotes and escapes, and so could see another flag than this code does.
            let plain = flag.filter { $0 != "\"" && $0 != "'" }
            guard !plain.contains("\\") else { throw Self.invalid("a flag cannot contain a backslash") }
            switch (instruction.keyword, plain.assignment.name, plain.assignment.value ?? "") {
            case ("COPY", "--from", let name): step.copies = try source(name, before: stages.count - 1)
            case ("RUN", "--mount", let options):
                let mount = RunMount(options)
                step.mounts.append(mount)
                if let from = mount.from {
                    step.mounted.append(try source(from, before: stages.count - 1))
                } else {
                    step.mounted.append(nil)
                }
            // These change how a result is cached, or nothing.
            case ("COPY", "--link", _), ("ADD", "--link", _), ("RUN", "--network", "default"): break
            case ("RUN", "--network", _): throw Self.invalid("--network is not supported: give it to the whole build")
            case (_, "--chmod", let mode) where !mode.contains("$") && Int(mode, radix: 8) == nil:
                throw Self.invalid("--chmod=\(mode) is not supported: use an octal mode, such as --chmod=755")
            case ("COPY", "--chown", _), ("COPY", "--chmod", _), ("ADD", "--chown", _), ("ADD", "--chmod", _):
                step.instruction.flags.append(plain)
            case ("HEALTHCHECK", let name, _) where !name.contains("$"):
                // buildah 1.28 lacks this flag. Checks during the start period use the normal interval.
                if name != "--start-interval" { step.instruction.flags.append(plain) }
            case (_, let name, _): throw Self.invalid("the flag \(name) is not supported")
            }
        }
        return step
    }

    private static func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, reason) }
}
