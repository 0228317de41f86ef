import AsyncHTTPClient
import NIOHTTP1
package import SwarmCore

/// Posts JSON to a URL with the daemon's proxy settings and trusted certificates. Redirects are not followed.
package struct Webhook: Sendable {
    private let url: String
    private let bearerToken: String?
    private let exchange: HTTPExchange

    package init(url: String, bearerToken: String?, settings: RegistrySettings) {
        var settings = settings
        // A list of insecure registries must not turn off certificate checks for other servers.
        settings.insecure = InsecureRegistries()
        (self.url, self.bearerToken, exchange) = (url, bearerToken, HTTPExchange(settings))
    }

    package struct Answer: Sendable {
        package var status: UInt
        package var retryAfter: Duration?
    }

    /// Returns the status of any response, and discards its body.
    package func notify(
        _ json: [UInt8], headers: [(String, String)], at time: Timestamp
    ) async throws(SwarmError) -> Answer {
        do throws(TransferFailure) {
            let response = try await exchange.sendWithoutRedirects(
                .POST, url, headers: HTTPHeaders(headers), content: .document(json, type: "application/json"))
            // A connection can be used again only after its response has been read.
            _ = try? await HTTPExchange.collect(response, limit: 64 << 10, what: "")
            let wait = RetryAfter.demanded(by: response.headers, now: time)
            return Answer(status: response.status.code, retryAfter: wait)
        } catch {
            throw error.error
        }
    }

    /// Returns the body of a response with status 200. Errors contain neither the token nor the URL's query.
    package func post(_ json: [UInt8], responseLimit: Int) async throws(SwarmError) -> [UInt8] {
        var headers: HTTPHeaders = ["accept": "application/json"]
        if let bearerToken { headers.add(name: "authorization", value: "Bearer \(bearerToken)") }
        let operation = HTTPExchange.shown(.POST, url)
        do throws(TransferFailure) {
            let response = try await exchange.sendWithoutRedirects(
                .POST, url, headers: headers, content: .document(json, type: "application/json"))
            guard response.status == .ok else {
                let error = SwarmError(.unavailable, "\(operation): status \(response.status.code)")
                throw TransferFailure(error, mayRetry: false)
            }
            return try await HTTPExchange.collect(response, limit: responseLimit, what: operation)
        } catch {
            throw error.error
        }
    }
}
