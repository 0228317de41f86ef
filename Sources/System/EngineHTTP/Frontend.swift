package import NIOHTTP1

/// Sees each request of a listener before its router does.
package protocol Frontend: Sendable {
    /// Answers the request itself, or passes it on to `api`.
    func respond(to head: HTTPRequestHead, api: (HTTPRequestHead) async -> Response) async -> Response
}
