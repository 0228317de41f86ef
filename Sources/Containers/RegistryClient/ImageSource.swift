import HostSystem
package import SwarmCore
package import SwarmModel

/// The places and credentials from which one image can be read, in the order in which they are tried.
package struct ImageSource: Sendable {
    package let reference: ImageReference
    private let credentials: RegistryCredentials?
    /// The server of a login that was given, but is for another registry.
    private let withheld: String?
    private let settings: RegistrySettings

    /// `credentials` are those of the request or the task. They are sent to the image's registry, never to a mirror.
    package init(_ reference: ImageReference, credentials: RegistryCredentials?, settings: RegistrySettings) {
        withheld = credentials?.fits(reference.domain) == false ? credentials?.server : nil
        (self.reference, self.credentials, self.settings) = (reference, withheld == nil ? credentials : nil, settings)
    }

    /// Runs `body` with each mirror, and then with the registry, until it succeeds.
    ///
    /// The error is the registry's, with those of the mirrors as its cause.
    package func read<Value: Sendable>(
        _ body: (Repository) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        var failures: [String] = []
        for mirror in settings.mirrors where mirror.registry == reference.domain.lowercased() {
            do {
                let own = await settings.logins?.credentials(for: mirror.address.description)
                return try await body(Repository(reference, credentials: own, settings: settings, mirror: mirror))
            } catch {
                // Another server does not help against a full disk.
                guard !Task.isCancelled, error.code != .resourceExhausted else { throw error }
                failures.append("mirror \(mirror.url): \(error)")
            }
        }
        do {
            return try await readRegistry(body)
        } catch {
            if let withheld, Self.isRefusal(error) { failures.append("the login for \(withheld) was not sent there") }
            guard !failures.isEmpty else { throw error }
            var failure = error
            failure.cause = ([error.cause].compactMap(\.self) + failures).joined(separator: "; ")
            throw failure
        }
    }

    /// Tries the given credentials and then the node's or, without given ones, the node's and then none.
    private func readRegistry<Value: Sendable>(
        _ body: (Repository) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        var first = credentials
        if first == nil { first = await settings.logins?.credentials(for: reference.domain) }
        let refusal: SwarmError
        do {
            return try await body(Repository(reference, credentials: first, settings: settings))
        } catch {
            guard first != nil, Self.isRefusal(error), !Task.isCancelled else { throw error }
            refusal = error
        }
        var second: RegistryCredentials?
        if credentials != nil {
            second = await settings.logins?.credentials(for: reference.domain)
            guard second != nil, second != first else { throw refusal }
        }
        do {
            return try await body(Repository(reference, credentials: second, settings: settings))
        } catch {
            throw second == nil && Self.isRefusal(error) ? refusal : error
        }
    }

    /// Some registries answer 404 for a repository that the user may not see.
    private static func isRefusal(_ error: SwarmError) -> Bool {
        [.unauthenticated, .permissionDenied, .notFound].contains(error.code)
    }
}
