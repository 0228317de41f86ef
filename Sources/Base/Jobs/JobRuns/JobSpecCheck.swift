package import SwarmCore
package import SwarmModel

/// The rules for the `cron.*` labels. The leader applies them to one service, and `swarmctl` to a whole stack.
package enum JobSpecCheck {
    package static let prefix = ServiceOptionTable.prefix + "cron."

    package static func labels(of spec: ServiceSpec) -> [String: String] {
        (spec.labels ?? [:]).filter { $0.key.hasPrefix(prefix) }
    }

    /// The rules that need nothing but the specification.
    package static func check(_ spec: ServiceSpec) throws(SwarmError) {
        guard let first = labels(of: spec).keys.min() else { return }
        let options = spec.options
        guard spec.isJob else {
            throw invalid(
                "\(first) cannot be used: service \(spec.name) is not a job. Use the mode replicated-job or global-job")
        }
        guard spec.isScheduledJob else {
            throw invalid(
                "\(first) has no effect by itself: set \(prefix)schedule, \(prefix)after or \(prefix)alerts=true, "
                    + "or remove it")
        }
        guard !options.cronAlerts || options.cronOverlap != .replace else {
            throw invalid(
                value: "replace", of: "overlap", "each alert would stop the run of the one before. Use forbid or allow")
        }
        guard spec.isGlobal || spec.maxConcurrent > 0 && spec.totalCompletions > 0 else {
            throw invalid(
                "scheduled job \(spec.name) cannot have 0 replicas: its runs would succeed without doing anything. "
                    + "To pause it, set \(prefix)suspend")
        }
        guard let text = options.cronSchedule else { return }
        guard options.cronAfter.isEmpty else {
            throw invalid(
                "\(prefix)schedule and \(prefix)after cannot be used together: a job with parents runs on their "
                    + "schedule. Remove one")
        }
        do { _ = try Schedule(text) } catch { throw invalid(value: text, of: "schedule", error.message) }
    }

    /// Refuses a cycle through this job, and parents that are missing or have no runs. Returns the warnings.
    ///
    /// `isStackComplete` is false if more services of the job's stack may follow. Docker's client sends a stack's
    /// services one by one in random order, so a parent that is missing there is only a warning.
    package static func checkParents(
        of spec: ServiceSpec, isStackComplete: Bool, findSpec: (String) -> ServiceSpec?
    ) throws(SwarmError) -> [String] {
        let stack = spec.labels?[StackLabel.namespace]
        let value = spec.labels?[prefix + "after"] ?? ""
        if let cycle = cycle(through: spec, findSpec: findSpec) {
            let chain = cycle.joined(separator: " after ")
            throw invalid(value: value, of: "after", "the jobs form a cycle: \(chain). Remove one of these steps")
        }
        var warnings: [String] = []
        for parent in spec.options.cronAfter {
            let name = parent.serviceName(from: stack)
            let found = findSpec(name)
            guard let problem = problem(withParent: name, found) else { continue }
            let mayFollow = !isStackComplete && stack != nil && parent.stack(from: stack) == stack
            guard mayFollow, found?.isJob != false else { throw invalid(value: value, of: "after", problem) }
            warnings.append("job \(spec.name) cannot run yet: \(problem)")
        }
        return warnings
    }

    /// Why a service cannot be a parent, with the remedy.
    static func problem(withParent name: String, _ spec: ServiceSpec?) -> String? {
        guard let spec else { return "its parent \(name) does not exist. Create that job, or correct the name" }
        guard !spec.isScheduledJob else { return nil }
        return spec.isJob
            ? "its parent \(name) is not scheduled. Give that job cron.schedule, cron.after or cron.alerts"
            : "its parent \(name) is not a job. Name a scheduled job"
    }

    package static func invalid(value: String, of key: String, _ reason: String) -> SwarmError {
        invalid("invalid value \(String(value.prefix(100)).debugDescription) for label \(prefix)\(key): \(reason)")
    }

    private static func invalid(_ text: String) -> SwarmError { SwarmError(.invalidArgument, text) }

    /// The names on a shortest path from the job through its ancestors back to itself.
    private static func cycle(through spec: ServiceSpec, findSpec: (String) -> ServiceSpec?) -> [String]? {
        var found: [(spec: ServiceSpec, child: Int?)] = [(spec, nil)]
        var visited: Set<String> = []
        var index = 0
        while index < found.count {
            for name in found[index].spec.parentJobNames where visited.insert(name.lowercased()).inserted {
                if name.lowercased() == spec.name.lowercased() {
                    return sequence(first: index) { found[$0].child }.map { found[$0].spec.name }.reversed() + [name]
                }
                if let parent = findSpec(name) { found.append((parent, index)) }
            }
            index += 1
        }
        return nil
    }
}
