import SwarmCore
import SwarmModel

/// Follows the instructions of one stage, and keeps its variables and its image's configuration.
struct StageReader {
    private static let defaultPath: String = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

    private(set) var image: ImageDocument
    /// Its variables come from `ENV` and `ARG` alike, and the later one wins.
    private(set) var expansion: Expansion
    private(set) var declared: Set<String> = []
    private let plan: BuildPlan
    private let index: Int
    /// The index of each name's first entry in the image's environment.
    private var places: [String: Int] = [:]
    private var hasOwnCommand: Bool = false

    /// A stage that is built on another one inherits its `variables`, arguments included.
    init(_ plan: BuildPlan, _ index: Int, base: ImageDocument, variables: [String: String]?, _ budget: ExpansionBudget)
    {
        (self.plan, self.index, image) = (plan, index, base)
        expansion = Expansion(variables: variables ?? [:], escape: plan.escape, budget: budget)
        image.triggers = []
        if !image.environment.contains(where: { $0.assignment.name == "PATH" }) {
            image.environment.append(Self.defaultPath)
        }
        for (place, (name, value)) in image.environment.map(\.assignment).enumerated() {
            expansion.variables[name] = value ?? ""
            if value != nil, places[name] == nil { places[name] = place }
        }
    }

    mutating func read(_ instruction: Instruction) throws(SwarmError) -> BuildStep.Action? {
        // Each step may keep a copy of the variables, the directory and the shell. A path is read twice.
        try expansion.budget.spend(expansion.variables.count + 2 * image.directory.utf8.count + image.shell.count)
        let text = instruction.arguments
        switch instruction.keyword {
        case "RUN": return .run(try RunStep(instruction, in: self))
        case "COPY", "ADD": return .copy(try CopyStep(instruction, in: self))
        case "WORKDIR":
            let path = try expansion.expand(text)
            image.settings["WorkingDir"] = .string(path.hasPrefix("/") ? path : absolute(path))
            return absolute(".") == "/" ? nil : .makeFolder(.init(path: absolute("."), owner: image.user))
        case "ARG": try declare(instruction)
        case "ENV": for (name, value) in try instruction.pairs(expansion) { setVariable(name, value) }
        case "LABEL": for (name, value) in try instruction.pairs(expansion) { image.labels[name] = value }
        case "CMD":
            (image.settings["Cmd"], image.settings["ArgsEscaped"]) = (JSONValue(try command(text)), true)
            hasOwnCommand = true
        case "ENTRYPOINT":
            image.settings["Entrypoint"] = JSONValue(try command(text))
            if !hasOwnCommand { image.settings["Cmd"] = nil }
        case "SHELL":
            guard let shell = try text.jsonList(), !shell.isEmpty else {
                throw .invalid("write a JSON list, such as [\"/bin/bash\", \"-c\"]")
            }
            image.settings["Shell"] = JSONValue(shell)
        case "USER": image.settings["User"] = .string(try expansion.expand(text))
        case "STOPSIGNAL":
            let signal = try expansion.expand(text)
            _ = try SignalName.number(signal)
            image.settings["StopSignal"] = .string(signal)
        case "VOLUME":
            for word in try text.jsonList() ?? text.fields {
                let path = try expansion.expand(word.trimmed)
                guard !path.isEmpty else { throw .invalid("a volume's path is empty") }
                image.volumes.insert(path)
            }
        case "EXPOSE": image.ports.formUnion(try instruction.ports(expansion))
        case "HEALTHCHECK": image.settings["Healthcheck"] = try instruction.healthCheck()
        case "MAINTAINER": image.root["author"] = .string(text)
        case "ONBUILD": image.triggers.append(instruction.trigger)
        default: throw .invalid("it cannot be used here")
        }
        return nil
    }

    /// A relative path starts in the working directory.
    func absolute(_ path: String) -> String {
        ContainerPath.normalized(path.utf8.first == UInt8(ascii: "/") ? path : image.directory + "/" + path)
    }

    func command(_ text: String) throws(SwarmError) -> [String] { try text.jsonList() ?? image.shell + [text] }

    /// What a `from=` names. Nil stands for the context.
    func source(_ word: String?) throws(SwarmError) -> BuildPlan.Source? {
        guard let word, !word.isEmpty else { return nil }
        var global = expansion
        global.variables = plan.globals
        try expansion.budget.spend(plan.globals.count + expansion.variables.count)
        var local = global
        local.variables.merge(expansion.variables) { $1 }
        guard try local.expand(word) == global.expand(word) else {
            throw .invalid("from=\(word) cannot use a stage's variables: write FROM \(word) AS NAME, and from=NAME")
        }
        return try plan.source(word, for: index, expansion.budget)
    }

    private mutating func declare(_ instruction: Instruction) throws(SwarmError) {
        for (name, fallback) in try instruction.declaredArguments(escape: plan.escape) {
            declared.insert(name)
            var value = plan.arguments[name]
            if value == nil { value = try fallback.map(expansion.expand) ?? plan.globals[name] }
            if let value, !name.hasPrefix("BUILDKIT_SBOM_SCAN_") { expansion.variables[name] = value }
        }
    }

    private mutating func setVariable(_ name: String, _ value: String) {
        expansion.variables[name] = value
        if let place = places[name] {
            image.environment[place] = name + "=" + value
        } else {
            places[name] = image.environment.count
            image.environment.append(name + "=" + value)
        }
    }
}
