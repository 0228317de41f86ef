package import SwarmCore

/// What a build has to do, with everything checked that can be checked without files.
package struct BuildSteps: Sendable {
    package struct Stage: Sendable {
        package var index: Int
        package var base: BuildPlan.Source
        /// The first is its `FROM`.
        package var steps: [BuildStep]
        /// Still with the layers and history of the image at the bottom.
        package var configuration: ImageDocument
    }

    /// The target is the last.
    package private(set) var stages: [Stage] = []
    package private(set) var warnings: [String]

    /// `images` has all that the plan needs.
    package init(_ plan: BuildPlan, images: [String: ImageDocument], rights: BuildRights) throws(SwarmError) {
        warnings = plan.warnings
        var (finished, declared): ([Int: StageReader], Set<String>) = ([:], Set(plan.globals.keys))
        let budget = ExpansionBudget()
        for index in try plan.needs(images).stages {
            let stage = plan.stages[index]
            var (base, variables): (ImageDocument?, [String: String]?) = (nil, nil)
            if case .image(let name) = stage.base { base = images[name] }
            if case .stage(let parent) = stage.base {
                (base, variables) = (finished[parent]?.image, finished[parent]?.expansion.variables)
            }
            try stage.from.checking { () throws(SwarmError) in
                try budget.spend((base?.copiedBytes ?? 0) + (variables?.count ?? 0))
            }
            var reader = StageReader(
                plan, index, base: base ?? ImageDocument(architecture: plan.architecture), variables: variables, budget)
            let from = stage.from.text.replacing(stage.from.arguments.firstField.field, with: Self.name(stage, plan))
            var steps: [BuildStep] = [BuildStep(line: stage.from.line, text: from)]
            for instruction in try plan.instructions(of: index, images, budget) {
                let action = try instruction.checking { () throws(SwarmError) in
                    let action = try reader.read(instruction)
                    if case .run(let run) = action { try rights.check(run) }
                    return action
                }
                steps.append(BuildStep(line: instruction.line, text: instruction.text, action: action))
            }
            finished[index] = reader
            declared.formUnion(reader.declared)
            stages.append(Stage(index: index, base: stage.base, steps: steps, configuration: reader.image))
        }
        let unused = plan.arguments.keys.filter { !declared.contains($0) && !RunStep.isPredefined($0) }.sorted()
        if !unused.isEmpty { warnings.append("no ARG takes the build arguments \(unused.joined(separator: ", "))") }
    }

    private static func name(_ stage: BuildPlan.Stage, _ plan: BuildPlan) -> String {
        switch stage.base {
        case .scratch: "scratch"
        case .stage(let index): plan.stages[index].name
        case .image(let name): name
        }
    }
}
