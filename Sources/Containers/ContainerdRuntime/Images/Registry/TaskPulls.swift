import Ports
import SwarmCore
import SwarmModel
import Synchronization

/// The pulls that tasks cause. Unlike a person's, they pause after a registry's limit.
final class TaskPulls: Sendable {
    private let pauses: Mutex<PullPauses> = Mutex(PullPauses())

    func pull(_ image: String, registryAuth: String?, in images: ImageService) async throws {
        let pull: PullPauses.Pull = PullPauses.Pull(image: image, login: registryAuth)
        if let error = pauses.withLock({ $0.error(for: pull, at: .now) }) { throw error }
        do {
            for try await _ in images.pull(image, registryAuth: registryAuth, by: .task) {}
        } catch let error as SwarmError {
            pauses.withLock { $0.record(error, of: pull, at: .now) }
            throw error
        }
        if !Task.isCancelled { pauses.withLock { $0.record(nil, of: pull, at: .now) } }
    }

    /// The error of a task whose pull has failed, with the remedy.
    static func rejection(of image: String, after error: SwarmError) -> SwarmError {
        if let refusal = error.refusal {
            let remedy: String =
                switch refusal {
                case .limit: "wait for the limit to end, or use a login or a mirror"
                case .loginRefused: "renew the login, and update the service with --with-registry-auth"
                case .loginRequired: "check the name, or log in and update the service with --with-registry-auth"
                }
            return SwarmError(error.code, "cannot pull \(image): \(error.description); \(remedy)", reason: error.reason)
        }
        switch error.code {
        case .notFound:
            let cause: String = "its registry does not have it; check the name and the tag, or push it"
            return SwarmError(.notFound, "No such image: \(image)", cause: cause)
        case .unavailable:
            // A name on Docker Hub may be that of an image that was never built or loaded.
            let mayBeLocal: Bool = ImageReference(image)?.domain == ImageReference.defaultDomain
            // Docker's agent says only that the image is missing; why it could not be had is what a person needs.
            return SwarmError(
                .unavailable, "No such image: \(image): \(error.message)", cause: error.cause,
                reason: mayBeLocal ? .noSuchImage : nil, underlying: error)
        default: return error
        }
    }
}
