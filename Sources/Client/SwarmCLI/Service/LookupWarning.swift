import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// What a deployment says of a tag that it could not look up.
struct LookupWarning {
    /// In the order in which they are printed.
    private enum Cause: Hashable, Comparable {
        case missing, loginRefused, loginRequired, limit, unreachable, other

        init(_ error: SwarmError) {
            switch (error.refusal, error.code) {
            case (.limit?, _): self = .limit
            case (.loginRefused?, _): self = .loginRefused
            case (.loginRequired?, _): self = .loginRequired
            case (nil, .notFound) where !EngineRefusal.isUnknownRoute(error): self = .missing
            case (nil, .unavailable): self = .unreachable
            case (nil, _): self = .other
            }
        }

        var text: String {
            switch self {
            case .missing: "the registry has no such tag or repository"
            case .loginRefused: "the registry refuses the login"
            case .loginRequired: "the registry needs a login, or hides the repository"
            case .limit: "the registry limits pulls"
            case .unreachable: "the registry cannot be reached"
            case .other: "the lookup of the tag failed"
            }
        }
    }

    private let image: String
    private let error: SwarmError
    let service: String
    private let cause: Cause
    /// Nil unless the service's tasks go on with the image that they have.
    private var earlierImage: String?

    var keepsEarlierImage: Bool { earlierImage != nil }

    /// For a service that had `deployed` and gets `new`.
    init(image: String, error: SwarmError, service: String, deployed: TaskSpec?, new: TaskSpec) {
        (self.image, self.error, self.service, cause) = (image, error, service, Cause(error))
        guard let kept = new.containerSpec?.image, kept == deployed?.containerSpec?.image else { return }
        // The name of a loaded image looks like one on Docker Hub, and its lookup always fails.
        let mayBeLoaded: Bool = error.refusal == nil && ImageReference(image)?.domain == ImageReference.defaultDomain
        if let digest = new.digest(pinning: image) {
            earlierImage = "service \(service) keeps its earlier image \(image)@\(digest)"
        } else if new == deployed, !mayBeLoaded {
            earlierImage = "the running tasks of service \(service) keep their earlier image \(image)"
        }
    }

    /// For each cause, a line for the services that keep an earlier image, and one for the images that stay bare tags.
    ///
    /// Docker's warning follows once, because scripts match it. The dashboard (`isHosted`) has no use for it.
    static func lines(_ warnings: [LookupWarning], isQuiet: Bool, isHosted: Bool = false) -> [String] {
        var lines: [String] = []
        for (cause, group) in Dictionary(grouping: warnings, by: \.cause).sorted(by: { $0.key < $1.key }) {
            let kept: [LookupWarning] = group.filter { $0.earlierImage != nil }
            if let subject = kept.first?.earlierImage {
                let others: [String] = kept.dropFirst().map(\.service)
                let also: String = others.isEmpty ? "" : " (also \(WarningSummary.list(others)))"
                lines.append(line(subject + also, kept, isHosted: isHosted))
            }
            let bare: [LookupWarning] = group.filter { $0.earlierImage == nil }
            guard !bare.isEmpty, cause == .missing || !isQuiet else { continue }
            let images: [String] = Set(bare.map(\.image)).sorted()
            let names: String = (images.count == 1 ? "image " : "images ") + WarningSummary.list(images)
            let subject: String =
                cause == .missing ? "no node can pull \(names)" : "no digest is recorded for \(names)"
            lines.append(line(subject, bare, isHosted: isHosted))
        }
        guard !isQuiet, !isHosted, let first = warnings.first(where: { $0.earlierImage == nil }) else { return lines }
        return lines + [first.dockerText]
    }

    func show(_ invocation: Invocation) {
        for line in Self.lines([self], isQuiet: invocation.isOn("quiet")) { invocation.console.complain(line) }
    }

    /// The warnings share a cause, and there is at least one.
    private static func line(_ subject: String, _ warnings: [LookupWarning], isHosted: Bool) -> String {
        let first: LookupWarning = warnings[0]
        let reason: Substring = first.error.description.trimmingPrefix("Error response from daemon: ")
        let domains: [String] = Set(warnings.compactMap { ImageReference($0.image)?.domain }).sorted()
        let logIn: String =
            isHosted
            ? "enter a valid registry login under Options. Each deployment needs it"
            : "run \(WarningSummary.list(domains.map { "`swarmctl login \($0)`" })) and deploy again with "
                + "--with-registry-auth"
        let remedy: String =
            switch first.cause {
            case .missing: "Check the image's name and tag, or push it, and deploy again."
            case .loginRefused: "The login has expired or is wrong. To renew it, \(logIn)."
            case .loginRequired: "Check the image's name. If it is private, \(logIn)."
            case .limit: "Deploy again later, or use a mirror. For a higher limit, \(logIn)."
            case .unreachable: "Deploy again when the manager reaches the registry."
            case .other: "Correct that, and deploy again."
            }
        return "Warning: \(subject), because \(first.cause.text) (\(reason)). \(remedy)".printable
    }

    private var dockerText: String {
        """
        image \(image) could not be accessed on a registry to record
        its digest. Each node will access \(image) independently,
        possibly leading to different nodes running different
        versions of the image.

        """
    }
}
