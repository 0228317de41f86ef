import NIOCore
package import SwarmModel

/// Thrown by an authenticator for a request without credentials. Open routes are still served.
package struct MissingCredentials: Error {
    /// The answer on all other routes.
    package var refusal: APIError

    package init(_ refusal: APIError) { self.refusal = refusal }
}

/// Tells whether a caller still has the rights that it was authenticated with.
package protocol RevocationCheck: Sendable {
    /// Whether this caller's rights can end at all.
    func applies(to principal: Principal) -> Bool
    /// Throws if they have ended.
    func confirm(_ principal: Principal) async throws
    /// Returns when they have ended. Throws only if the task is cancelled.
    func waitForRevocation(of principal: Principal) async throws
}

extension RevocationCheck {
    /// A body that fails once the rights have ended, so that a client cannot hold a request back and finish it later.
    func checking(_ body: RequestBody, of principal: Principal) -> RequestBody {
        let parts = body.makeAsyncIterator().nextPart
        return RequestBody {
            let part = try await parts()
            try await confirm(principal)
            return part
        }
    }

    /// A response whose connection is closed when the rights end.
    func checking(_ body: Response.Body, of principal: Principal) -> Response.Body {
        switch body {
        case .bytes: body
        case .stream(let produce):
            .stream { writer in try await run(for: principal, on: writer) { try await produce(writer) } }
        case .hijack(let serve):
            .hijack { raw in try await run(for: principal, on: raw.output) { try await serve(raw) } }
        }
    }

    private func run(
        for principal: Principal, on writer: BodyWriter, _ work: @escaping @Sendable () async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await work() }
            group.addTask {
                try await waitForRevocation(of: principal)
                // Cancellation alone does not end a write to a client that has stopped reading.
                writer.abort()
                throw CancellationError()
            }
            try await group.next()
            group.cancelAll()
        }
    }
}
