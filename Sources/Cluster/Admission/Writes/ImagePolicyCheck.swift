package import Store
package import SwarmCore
package import SwarmModel

/// The leader's part of the image policy, which is atomic with the write.
///
/// Signatures and scanners are checked by the manager that received the request. It does so when this check fails with
/// `failedPrecondition`, and then sends the request again with an approval.
package struct ImagePolicyCheck {
    let store: ObjectStore
    let caller: Principal

    package init(store: ObjectStore, caller: Principal) {
        self.store = store
        self.caller = caller
    }

    package func check(_ actions: [StoreAction]) throws(SwarmError) {
        for service in actions.compactMap(\.writtenService) { try check(service) }
    }

    private func check(_ service: Service) throws(SwarmError) {
        let requirements = try store.imageRequirements(stack: service.spec.labels?[StackLabel.namespace], for: caller)
        guard !requirements.isEmpty, let image = service.spec.taskTemplate.containerSpec?.image else { return }
        let extent = ImageRequirements.Extent(from: store.services[service.id]?.spec, to: service.spec)
        guard extent != .nothing else { return }
        try requirements.checkReference(image)
        guard extent == .everything, !requirements.isApproved(image, by: caller.imageApproval) else { return }
        throw SwarmError(
            .failedPrecondition, "image \(image) has not been verified under the current image policy: try again")
    }
}

extension ObjectStore {
    /// The image policies for a service or container of this stack.
    package func imageRequirements(stack: String?, for caller: Principal? = nil) throws(SwarmError)
        -> ImageRequirements
    {
        try ImageRequirements(stack: stack, for: caller) { resource(ofKind: ImagePolicy.kind, named: $0) }
    }
}
