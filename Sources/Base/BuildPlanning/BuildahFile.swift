package import SwarmCore

/// The Dockerfile that buildah gets for one stage: every image is an ID, and what buildah 1.28 gets wrong is rewritten.
package struct BuildahFile: Sendable {
    /// A `VOLUME` travels as a label until the build ends, because buildah discards later writes below a volume.
    package static let volumeLabel = "swarmd.build.volume."
    /// buildah's cache ignores mounts, so a label with their content's digest precedes the `RUN`.
    package static let mountLabel = "swarmd.build.mounts"
    /// Except in a `RUN`, the cache also ignores the values of arguments. A label with their hash precedes their use.
    package static let argumentLabel = "swarmd.build.arguments"
    /// The additional build context that holds the here-documents of `COPY`.
    package static let heredocContext = "swarmd-heredocs"

    /// What was found out after planning.
    package struct Inputs: Sendable {
        /// IDs in buildah's store, by name in the Dockerfile and by the index of a mounted stage.
        package var images: [String: String] = [:]
        package var stages: [Int: String] = [:]
        /// The `SHELL` of the images that have one.
        package var shells: [String: [String]] = [:]
        /// By mounted path in the context.
        package var digests: [String: String] = [:]

        package init() {}
    }

    package private(set) var lines: [String] = []
    /// By path in the additional context.
    package private(set) var heredocs: [String: String] = [:]
    private let plan: BuildPlan
    private let inputs: Inputs

    package var text: String { lines.joined(separator: "\n") + "\n" }

    package init(_ plan: BuildPlan, stage last: Int, _ inputs: Inputs) throws(SwarmError) {
        (self.plan, self.inputs) = (plan, inputs)
        if plan.escape != "\\" { lines.append("# escape=\(plan.escape)") }
        for (name, value) in plan.globals {
            // A value that the client gave reaches buildah as an argument, and may have several lines.
            let shown = value.flatMap { $0.contains(where: \.isNewline) ? nil : "=" + $0.literal }
            lines.append("ARG \(name)\(shown ?? "")")
        }
        var shells: [Int: [String]] = [:]
        var arguments: [Int: [String]] = [:]
        for index in plan.needed(by: last) {
            let stage = plan.stages[index]
            var shell: [String]?
            var (declared, labelledCount): ([String], Int) = ([], 0)
            if case .stage(let parent) = stage.base { (shell, declared) = (shells[parent], arguments[parent] ?? []) }
            if case .image(let name) = stage.base { shell = inputs.shells[name]?.map(\.jsonQuoted) }
            lines.append("FROM \(name(of: stage.base)) AS \(stage.name)")
            for step in stage.steps {
                if step.instruction.keyword == "SHELL" { shell = step.instruction.arguments.jsonList }
                if step.instruction.keyword == "ARG" {
                    declared += plan.inputs(ofArgument: step.instruction)
                } else if declared.count > labelledCount, step.instruction.keyword != "RUN",
                    step.instruction.text.contains("$")
                {
                    let hash = Packed.digest(of: ArraySlice(declared.joined(separator: "\0").utf8))
                    lines.append("LABEL \(Self.argumentLabel)=\(hash)")
                    labelledCount = declared.count
                }
                try add(step, shell: shell)
            }
            (shells[index], arguments[index]) = (shell, declared)
        }
    }

    private func name(of source: BuildPlan.Source) -> String {
        switch source {
        case .scratch: "scratch"
        case .stage(let index): plan.stages[index].name
        case .image(let name): inputs.images[name] ?? ""
        }
    }

    /// The elements of `shell` are in JSON.
    private mutating func add(_ step: BuildPlan.Step, shell: [String]?) throws(SwarmError) {
        var instruction = step.instruction
        func execForm(_ command: String) -> String {
            "[" + ((shell ?? ["\"/bin/sh\"", "\"-c\""]) + [command.jsonQuoted]).joined(separator: ", ") + "]"
        }
        if let source = step.copies { instruction.flags.insert("--from=\(name(of: source))", at: 0) }
        switch instruction.keyword {
        case "VOLUME":
            let paths = instruction.arguments.jsonList ?? instruction.arguments.shellWords
            // The key depends on the path alone, so that moving the instruction keeps the cache.
            let labels = paths.map { Self.volumeLabel + $0.utf8.map { String($0, radix: 16) }.joined() + "=" + $0 }
            (instruction.keyword, instruction.arguments) = ("LABEL", labels.joined(separator: " "))
        case "CMD", "ENTRYPOINT":
            if shell != nil, !instruction.arguments.isJSONList {
                instruction.arguments = execForm(instruction.arguments)
            }
        case "RUN":
            instruction.flags += mountFlags(step)
            if !instruction.heredocs.isEmpty { instruction.arguments = execForm(Self.script(instruction)) }
        case "COPY", "ADD": if !instruction.heredocs.isEmpty { try copyHeredocs(&instruction) }
        default: break
        }
        lines.append(instruction.text)
    }

    private mutating func mountFlags(_ step: BuildPlan.Step) -> [String] {
        var (flags, keys): ([String], [String]) = ([], [])
        for (mount, source) in zip(step.mounts, step.mounted) {
            var image = source.map { name(of: $0) }
            if case .stage(let index) = source { image = inputs.stages[index] }
            flags.append(mount.flag(from: image))
            if let key = mount.bindsContext ? inputs.digests[mount.sourcePath] : image { keys.append(key) }
        }
        if !keys.isEmpty { lines.append("LABEL \(Self.mountLabel)=\(keys.joined(separator: ","))") }
        return flags
    }

    /// A here-document alone is the script. Otherwise the shell reads the documents itself.
    private static func script(_ instruction: Dockerfile.Instruction) -> String {
        if let only = instruction.heredocs.first, only.marker == instruction.arguments {
            guard only.content.hasPrefix("#!") else { return only.content }
            // /dev is not part of the layer.
            let file = "/dev/shm/.script"
            let interpreter = only.content.dropFirst(2).prefix { !$0.isNewline }
            return "cat >\(file) <<'\(only.name)'\n\(only.content)\(only.name)\nexec \(interpreter) \(file)"
        }
        return ([instruction.arguments] + instruction.heredocs.flatMap { $0.lines + [$0.name] }).joined(separator: "\n")
    }

    private mutating func copyHeredocs(_ instruction: inout Dockerfile.Instruction) throws(SwarmError) {
        let words = instruction.arguments.shellWords
        guard words.count == instruction.heredocs.count + 1,
            !instruction.flags.contains(where: { $0.hasPrefix("--from") })
        else { throw instruction.refusal("copy here-documents and files in separate instructions") }
        var sources: [String] = []
        for document in instruction.heredocs {
            guard document.isQuoted || !document.content.contains("$") else {
                throw instruction.refusal(
                    "variables in a copied here-document are not supported: write <<\"\(document.name)\" to keep the "
                        + "text as it is, or RUN cat <<\(document.name) >FILE to expand it")
            }
            sources.append("\(heredocs.count)/\(document.name)")
            heredocs[sources[sources.count - 1]] = document.content
        }
        instruction.keyword = "COPY"
        instruction.flags.insert("--from=\(Self.heredocContext)", at: 0)
        instruction.arguments = (sources + words.suffix(1)).joined(separator: " ")
    }
}
