import AsyncHTTPClient
import Glibc
import HostSystem
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
package import SwarmCore

/// Runs instant queries against one Prometheus server.
package final class PrometheusClient: Sendable {
    package static let maximumResponseBytes: Int = 256 << 10
    /// For one call of ``totals(of:)``.
    private static let limits = PoolLimits("queries", places: 16, share: 8, reserved: 0, queue: .max, hold: nil)

    private let http: HTTPClient
    private let request: HTTPClientRequest
    private let settings: PrometheusSettings
    private var timeout: Duration { settings.timeout }

    package init(_ settings: PrometheusSettings) throws(SwarmError) {
        guard let endpoint = settings.endpoint else {
            throw SwarmError(
                .failedPrecondition, "the leader has no Prometheus server: start every manager with --prometheus-url")
        }
        var request = HTTPClientRequest(url: endpoint)
        request.method = .POST
        request.headers = ["User-Agent": "swarmd"]
        for (name, value) in settings.headers { request.headers.replaceOrAdd(name: name, value: value) }
        request.headers.replaceOrAdd(name: "Content-Type", value: "application/x-www-form-urlencoded")
        (self.request, self.settings) = (request, settings)
        http = .make(tls: try settings.tls(), allowsHTTP2: true, isTraced: false)
    }

    deinit { http.shutdown { _ in } }

    /// The sum of each query's values. All queries together take at most twice the timeout.
    ///
    /// `stacks` has the stack whose share a query uses.
    package func totals(
        of queries: Set<String>, stacks: [String: String] = [:]
    ) async -> [String: Result<Double, SwarmError>] {
        let lastStart: ContinuousClock.Instant = .now + timeout
        let skipped = SwarmError(.deadlineExceeded, "other queries took too long, so this one did not run")
        return await withTaskGroup(of: (String, Result<Double, SwarmError>).self) { group in
            var results: [String: Result<Double, SwarmError>] = [:]
            // Slow queries must not hold back the same others in every round.
            var pool = SharedPool<String>(Self.limits)
            var next: [String] = queries.shuffled().filter { pool.claim($0, for: .init(stack: stacks[$0])) == .granted }
            while true {
                for query in next {
                    group.addTask { (query, .now < lastStart ? await self.total(of: query) : .failure(skipped)) }
                }
                guard let (query, result) = await group.next() else { return results }
                results[query] = result
                next = pool.release(query)
            }
        }
    }

    /// The HTTP client's own deadline would end with the response's head.
    private func total(of query: String) async -> Result<Double, SwarmError> {
        let late = SwarmError(
            .deadlineExceeded, "Prometheus did not answer within \(GoDuration.format(timeout.wholeNanoseconds))")
        return await Deadline.value(within: timeout) { await self.post(query) } ?? .failure(late)
    }

    private func post(_ query: String) async -> Result<Double, SwarmError> {
        var request: HTTPClientRequest = request
        let form: String = "timeout=\(timeout / .seconds(1))&query=" + query.percentEncoded(keeping: "")
        request.body = .bytes(ByteBuffer(string: form))
        do {
            if settings.caFile != nil { request.tlsConfiguration = try settings.tls() }
            let (status, body) = try await http.fetch(request, limit: Self.maximumResponseBytes)
            return .success(try QueryResponse.total(status: status, body: body))
        } catch let error as SwarmError {
            return .failure(error)
        } catch is NIOTooManyBytesError {
            let text: String =
                "the result is larger than \(Self.maximumResponseBytes >> 10) KiB: wrap the query in sum()"
            return .failure(SwarmError(.resourceExhausted, text))
        } catch { return .failure(SwarmError(.unavailable, "cannot reach Prometheus: \(Self.describe(error))")) }
    }

    private static func describe(_ error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            error.connectionErrors.first.map { describe($0.error) } ?? "its name does not resolve"
        case is NIOSSLError, is NIOSSLExtraError: "the TLS handshake failed; check swarmd's --prometheus-ca"
        default: "\(error)"
        }
    }
}
