import SwarmCore

/// The fence of a task that has storage on a server to itself. The leader writes it, and the task's node obeys it.
package struct StorageFence: Sendable, Hashable, Codable {
    /// Names the storage in messages.
    package let storage: String
    package private(set) var terms: FenceTerms
    /// Rises with each change. The node confirms it in ``TaskStatus/fenceNumber``.
    package private(set) var number: Int = 1
    /// The node may still act on these terms until it has confirmed the number.
    private var formerTerms: FenceTerms?
    /// The storage is shared by now. The fence stays on record, so that a restarted node still ends the lease.
    package private(set) var isLifted: Bool = false

    package init(storage: String, terms: FenceTerms) {
        self.storage = storage
        self.terms = terms
    }

    /// All terms that the node may be acting on.
    package func possibleTerms(given status: TaskStatus) -> [FenceTerms] {
        guard let formerTerms, status.fenceNumber != number else { return [terms] }
        return [terms, formerTerms]
    }

    /// The terms change one step at a time, so this returns the same fence while the node has a step to confirm.
    package func changed(to new: FenceTerms, given status: TaskStatus) -> StorageFence {
        // A lifted fence's terms never lapse, so they cover all earlier ones.
        guard isLifted || new != terms && possibleTerms(given: status).count == 1 else { return self }
        return following(with: new, isLifted: false)
    }

    package var lifted: StorageFence {
        guard !isLifted else { return self }
        return following(with: FenceTerms(holder: terms.holder, managers: [terms.holder], workers: []), isLifted: true)
    }

    /// Says why the task has ended.
    package var endText: String { "fenced: its node was out of reach, and \(storage) has one writer at a time" }

    /// Says why the task has no successor yet.
    package func waitText(node: String) -> String {
        "node \(node) is out of reach and may still write to \(storage), so the next task waits for it to return. "
            + "If that machine is off, run \"swarmctl node rm --force \(node)\""
    }

    private func following(with new: FenceTerms, isLifted: Bool) -> StorageFence {
        var next: StorageFence = self
        next.formerTerms = terms
        next.terms = new
        next.number += 1
        next.isLifted = isLifted
        return next
    }

    enum CodingKeys: String, CodingKey {
        case storage = "Storage", terms = "Terms", number = "Number", formerTerms = "FormerTerms", isLifted = "Lifted"
    }
}

extension SwarmTask {
    /// Nil if the task has no fence, or a lifted one.
    package var activeFence: StorageFence? { fence?.isLifted == false ? fence : nil }

    /// Returns storage that a successor on another node would reach too, and must not write to beside this task.
    package func storageToFence(under serviceSpec: ServiceSpec) -> WritableStorage? {
        guard !serviceSpec.isGlobal, !serviceSpec.isJob, options.fenceAfter == nil else { return nil }
        var own: ServiceSpec = serviceSpec
        own.taskTemplate = spec
        return own.writableStorage.first { storage in
            guard [.single, .perSlot].contains(storage.access), !storage.source.hasTemplate(".Node.") else {
                return false
            }
            let path: String = ContainerPath.normalized(storage.target)
            let finding: MountFinding? = status.mounts?.first { $0.path == path }
            guard storage.kind == .volume && !storage.isLocal || finding?.place == .server else { return false }
            return !own.startsFirst || finding?.server != nil || Database(serverOf: spec.containerSpec) != nil
        }
    }
}
