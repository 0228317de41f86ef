import SwarmCore
import SwarmModel

/// What a deployment says of a tag that it could not look up.
struct LookupWarning {
    let image: String
    let error: SwarmError
    /// The dashboard takes the login in its form.
    var isHosted: Bool = false

    /// For a service that had `deployed` and gets `new`. Nil unless its tasks go on with the image that they have.
    func earlierImage(of service: String, deployed: TaskSpec?, new: TaskSpec) -> String? {
        guard let kept = new.containerSpec?.image, kept == deployed?.containerSpec?.image else { return nil }
        if let digest = new.digest(pinning: image) {
            return "Warning: service \(service) keeps its earlier image \(image)@\(digest), because \(failure)"
        }
        // The name of a loaded image looks like one on Docker Hub, and its lookup always fails.
        let mayBeLoaded: Bool = error.refusal == nil && ImageReference(image)?.domain == ImageReference.defaultDomain
        guard new == deployed, !mayBeLoaded else { return nil }
        return "Warning: the running tasks of service \(service) keep their earlier image \(image), because \(failure)"
    }

    /// Docker's warning, for a service that gets the bare tag.
    var unpinned: String {
        let text: String = """
            image \(image) could not be accessed on a registry to record
            its digest. Each node will access \(image) independently,
            possibly leading to different nodes running different
            versions of the image.

            """
        if error.refusal != nil { return text + "The lookup failed: \(reason)\n\(remedy)" }
        return isHosted ? text + "If it is private, \(logIn)." : text
    }

    private var failure: String { "the lookup of the tag failed: \(reason)\n\(remedy)" }
    private var reason: String { String(error.description.trimmingPrefix("Error response from daemon: ")).printable }

    private var logIn: String {
        isHosted
            ? "enter a valid registry login under Options. Each deployment needs it"
            : "run `swarmctl login \(ImageReference(image)?.domain ?? "")` and deploy again with --with-registry-auth"
    }

    private var remedy: String {
        switch (error.refusal, error.code) {
        case (.limit?, _):
            "The registry limits pulls. Deploy again later, or use a mirror. For a higher limit, \(logIn)."
        case (.loginRefused?, _): "The login has expired or is wrong. To renew it, \(logIn)."
        case (.loginRequired?, _): "Check the image's name. If it is private, \(logIn)."
        case (nil, .notFound): "Check the image's name and tag, or push it, and deploy again."
        case (nil, .unavailable): "Deploy again when the manager reaches the registry."
        case (nil, _): "Correct that, and deploy again."
        }
    }
}
