/// Adds waits to the steps of a rollout, but never one that would close a cycle.
struct StepGraph {
    private(set) var steps: [StackRollout.Step]
    private var positions: [String: Int]
    private var pairs: [(first: String, second: String)] = []

    init(_ steps: [StackRollout.Step]) {
        self.steps = steps
        positions = Dictionary(steps.enumerated().map { ($1.key, $0) }) { first, _ in first }
    }

    mutating func addAuxiliary(_ key: String) {
        guard positions[key] == nil else { return }
        var step: StackRollout.Step = StackRollout.Step(key: key, isChanged: true)
        step.isAuxiliary = true
        positions[key] = steps.count
        steps.append(step)
    }

    /// Makes `second` the write that follows `first`. Returns false if `first` waits for it.
    @discardableResult
    mutating func pair(_ first: String, then second: String) -> Bool {
        guard let index = positions[second], !waits(first, for: second) else { return false }
        steps[index].follows.append(first)
        steps[index].goesAlone = false
        pairs.append((first, second))
        return true
    }

    /// Returns false if the other service waits for this one.
    @discardableResult
    mutating func add(_ dependency: StackService.Dependency, to key: String) -> Bool {
        guard let index = positions[key], !waits(dependency.service, for: key) else { return false }
        if !steps[index].dependencies.contains(dependency) { steps[index].dependencies.append(dependency) }
        return true
    }

    /// For a dependency that runs already: `key` no longer waits for these conditions of it.
    mutating func drop(_ conditions: [StackService.Dependency.Condition], of other: String, from key: String) {
        guard let index = positions[key] else { return }
        steps[index].dependencies.removeAll { $0.service == other && conditions.contains($0.condition) }
    }

    /// Lets both writes of each pair wait for what either waits for, so that no time passes between them.
    mutating func alignPairs() {
        var offered: [String: Set<StackService.Dependency>] = [:]
        var hasChanged: Bool = true
        while hasChanged {
            hasChanged = false
            for (from, to) in pairs.flatMap({ [($0.second, $0.first), ($0.first, $0.second)] }) {
                for dependency in dependencies(of: from) where offered[to, default: []].insert(dependency).inserted {
                    if add(dependency, to: to) { hasChanged = true }
                }
            }
        }
    }

    func dependencies(of key: String) -> [StackService.Dependency] {
        positions[key].map { steps[$0].dependencies } ?? []
    }

    /// Whether the two are the same, or `key` cannot be written before `other`.
    func waits(_ key: String, for other: String) -> Bool {
        var (open, seen): ([String], Set<String>) = ([key], [key])
        while let next = open.popLast() {
            if next == other { return true }
            // An unchanged service has no write that could wait.
            guard let index = positions[next], steps[index].isChanged else { continue }
            let earlier: [String] = steps[index].dependencies.map(\.service) + steps[index].follows
            open += earlier.filter { seen.insert($0).inserted }
        }
        return false
    }
}
