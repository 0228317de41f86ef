import SwarmClient
import SwarmCore
import SwarmModel

/// Records which image a tag means now, so that every node runs the same.
enum ImagePinning {
    /// Adds the tag that is meant where none is written.
    static func complete(_ task: inout TaskSpec) {
        guard let image = task.containerSpec?.image, let reference = ImageReference(image) else { return }
        task.containerSpec?.image = reference.familiar
    }

    /// Pins the service's image, and chooses its login. It fails if no task could get the image for lack of one.
    ///
    /// `deployed` is the service that is being updated. The warning is for an image that could not be looked up, which
    /// only matters once the service is made.
    static func pin(
        _ spec: inout ServiceSpec, _ invocation: Invocation, over deployed: ServiceSpec? = nil
    ) async throws -> (auth: String?, warning: LookupWarning?) {
        complete(&spec.taskTemplate)
        var (need, warning): (ServiceLogin.Need, LookupWarning?) = (.possible, nil)
        if let image = spec.taskTemplate.containerSpec?.image, let tag = ImageReference(image), tag.digest == nil {
            let mode: ServiceLogin.Mode = ServiceLogin.Mode(invocation.flags)
            let lookup: TagLookup
            (lookup, need) = try await TagLookup.run(image, over: [deployed?.taskTemplate], mode, invocation.client)
            lookup.pin(&spec.taskTemplate, over: deployed?.taskTemplate, keepsPlatforms: false)
            if case .failed(let error) = lookup {
                let hasLogin: Bool = mode.header(for: image) != nil
                warning = fallBack(&spec.taskTemplate, after: error, hasLogin: hasLogin, over: deployed)
            }
        }
        let login: ServiceLogin = await ServiceLogin.choose(for: spec, over: deployed, need, invocation)
        try ServiceLogin.requireAccess([(spec, login)], isHosted: invocation.hosted != nil)
        for line in ServiceLogin.notices([(spec, login)], isPlan: invocation.isOn("dry-run")) {
            invocation.console.complain(line)
        }
        return (login.header, warning)
    }

    private static func fallBack(
        _ task: inout TaskSpec, after error: SwarmError, hasLogin: Bool, over deployed: ServiceSpec?
    ) -> LookupWarning {
        let (image, old): (String, TaskSpec?) = (task.containerSpec?.image ?? "", deployed?.taskTemplate)
        // The nodes would be refused too, after the old tasks have stopped. After other failures they may succeed, for
        // example with the service's stored login.
        if error.refusal == .limit || error.refusal == .loginRefused && hasLogin, let old,
            old.digest(pinning: image) != nil
        {
            task.containerSpec?.image = old.containerSpec?.image
            task.placement?.platforms = old.placement?.platforms
        }
        return LookupWarning(image: image, error: error, service: deployed?.name ?? "", deployed: old, new: task)
    }
}
