import SwarmCore
import SwarmModel

/// Applies a task's ``VolumeRule`` to what this node has under a volume's name.
struct VolumeRuleCheck {
    let name: String
    let rule: VolumeRule
    /// The driver and options that the task's mount asks for, which admission has judged.
    let requested: Driver?

    /// The labels of the volume if it is created now. They record its stack, whatever the client sent.
    func labels(_ requested: [String: String]) -> [String: String] {
        var labels = requested
        labels[StackLabel.namespace] = rule.stack
        return labels
    }

    /// Refuses a plugin's volume that was found by its name alone.
    func check(plugin: String) throws(SwarmError) {
        if requested?.name != plugin { throw refusal("belongs to the driver \(plugin)") }
    }

    /// Refuses a local volume of another stack, and one that mounts something that the task did not ask for.
    func check(labels: [String: String], options: [String: String], isMount: Bool) throws(SwarmError) {
        if isMount, options.isEmpty || options != requested?.options {
            throw refusal("was created with mount options")
        }
        if let owner = labels[StackLabel.namespace], owner != rule.stack { throw refusal("belongs to another stack") }
    }

    private func refusal(_ reason: String) -> SwarmError {
        let grant: String? = PolicyRemedy.sharing("volume", name, with: rule.stack)?.advice
        return SwarmError(
            .permissionDenied,
            "cannot mount volume \(name): on this node it \(reason), which the admission policy does not allow. "
                + "Use another name" + (grant.map { ", or \($0) and then run `service update --force`" } ?? ""))
    }
}
