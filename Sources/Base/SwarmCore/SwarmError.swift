/// What went wrong, in the categories that the HTTP API and the peer protocol can both express.
///
/// Two errors are equal when their codes are equal: messages are for people.
package struct SwarmError: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Code: String, Sendable, CaseIterable {
        case invalidArgument, notFound, conflict, failedPrecondition, outdatedVersion, notLeader, unavailable
        case deadlineExceeded, unauthenticated, permissionDenied, resourceExhausted, unimplemented, unknown,
            `internal`
    }

    /// Tells apart errors of one code, for callers that act on the difference.
    package indirect enum Reason: Sendable, Equatable {
        /// No connection could be made to the address.
        case unreachable(address: String)
        case noSuchImage
        case registry(RegistryRefusal, retryAfter: Duration? = nil)
        /// A file was expected.
        case isDirectory
        case diskFull
        case diskReadOnly
        /// Another machine runs as this node.
        case duplicateNode
        /// The container can be created but not started. The underlying error is the bare reason.
        case startFailure
    }

    package var code: Code
    /// What was wrong, where, and what to do, in Docker's words where Docker has any.
    package var message: String
    package var cause: String?
    /// Not sent to peers or HTTP clients: a distinction that must cross the network needs a code.
    package var reason: Reason?
    /// The error that led to this one, with its type. Like `reason`, it stays in this process.
    package var underlying: (any Error)?

    package init(
        _ code: Code, _ message: String, cause: String? = nil, reason: Reason? = nil, underlying: (any Error)? = nil
    ) {
        (self.code, self.message, self.cause) = (code, message, cause)
        (self.reason, self.underlying) = (reason, underlying)
    }

    package static func == (left: SwarmError, right: SwarmError) -> Bool { left.code == right.code }

    package var description: String { cause.map { "\(message): \($0)" } ?? message }
}
