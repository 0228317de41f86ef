package import SwarmCore

/// Sends HTTP requests to identity providers, with a limit on their time and on the size of responses.
package protocol ProviderTransport: Sendable {
    /// A POST if there is a form, and otherwise a GET. A body that is not JSON is returned as null.
    func send(to url: String, form: String?, authorization: String?) async throws(SwarmError)
        -> (status: UInt, body: JSONValue)
}
