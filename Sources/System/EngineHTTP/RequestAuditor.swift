package import SwarmModel

/// Sees every request that matches a route, together with its outcome.
package protocol RequestAuditor: Sendable {
    /// Calls `serve` exactly once, and returns its response.
    func audit(_ attempt: RequestAttempt, _ serve: () async -> RequestOutcome) async -> Response
}

/// What is known of a request before it is authenticated. It leaves out what may hold secrets, such as the body.
package struct RequestAttempt: Sendable {
    package var route: Router.Declaration
    package var identity: Principal.Identity
    package var captures: [String: String]
    package var query: [(name: String, value: String)]
    /// The `traceparent` header, not yet validated.
    package var traceParent: String?

    package init(
        route: Router.Declaration, identity: Principal.Identity, captures: [String: String],
        query: [(name: String, value: String)]
    ) {
        (self.route, self.identity, self.captures, self.query) = (route, identity, captures, query)
    }
}

/// How a request was answered.
package struct RequestOutcome: Sendable {
    package var response: Response
    /// Nil if authentication failed.
    package var principal: Principal?
    /// The message of an error response.
    package var error: String?

    package init(response: Response, principal: Principal?, error: String? = nil) {
        (self.response, self.principal, self.error) = (response, principal, error)
    }
}
