import AsyncHTTPClient
import FoundationEssentials
import HostSystem
import NIOHTTP1
import SwarmCore
import SwarmModel

/// Requests a scanner's verdict on an image.
struct ScannerClient: Sendable {
    private static let maximumResponseBytes = 64 << 10
    private static let maximumReasonLength = 400

    struct Query: Encodable, Sendable {
        var image: String
        var repository: String
        var tag: String?
        var digest: String
        var stack: String?
        var service: String?

        enum CodingKeys: String, CodingKey {
            case image = "Image"
            case repository = "Repository"
            case tag = "Tag"
            case digest = "Digest"
            case stack = "Stack"
            case service = "Service"
        }
    }

    /// Its texts are safe to print.
    struct Verdict {
        var allowed: Bool
        var reason: String?
        var warning: String?
        /// The scanner reads the images of this manager, so it can judge one that is in no registry.
        var isLocal: Bool
    }

    let scanner: ImageScanner
    let settings: RegistrySettings

    /// If the scanner needs the image on this manager, `fetch` gets it, and the scanner is asked once more.
    func verdict(on query: Query, fetch: ImageVerifier.Fetch?) async throws -> Verdict {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let json = try? encoder.encode(query) else { throw SwarmError(.internal, "failed to encode the request") }
        let body = try await Deadline.run(within: scanner.effectiveTimeout, "the scanner") {
            () async throws(SwarmError) in
            try await post(Array(json))
        }
        guard let answer = try? JSONValue(parsing: body), case .bool(let allowed) = answer["Allowed"] else {
            throw SwarmError(.unknown, "the scanner's response is not a JSON object with the Boolean \"Allowed\"")
        }
        if !allowed, answer["NeedsImage"]?.isTrue == true, let fetch {
            try await fetch("\(query.repository)@\(query.digest)")
            return try await verdict(on: query, fetch: nil)
        }
        return Verdict(
            allowed: allowed, reason: printable(answer["Reason"]?.text ?? ""),
            warning: printable(answer["Warning"]?.text ?? ""), isLocal: answer["Local"]?.isTrue == true)
    }

    /// Returns the body of a response with status 200. Errors contain neither the token nor the URL's query.
    private func post(_ json: [UInt8]) async throws(SwarmError) -> [UInt8] {
        // A list of insecure registries must not turn off certificate checks for other servers.
        let exchange = HTTPExchange(trust: settings.trust, proxy: settings.proxy) { $0.isLoopback }
        var headers: HTTPHeaders = ["accept": "application/json"]
        if let token = scanner.token { headers.add(name: "authorization", value: "Bearer \(token)") }
        let operation = HTTPExchange.shown(.POST, scanner.url)
        do throws(TransferFailure) {
            let response = try await exchange.sendWithoutRedirects(
                .POST, scanner.url, headers: headers, content: .document(json, type: "application/json"))
            guard response.status == .ok else {
                let error = SwarmError(.unavailable, "\(operation): status \(response.status.code)")
                throw TransferFailure(error, mayRetry: false)
            }
            return try await HTTPExchange.collect(response, limit: Self.maximumResponseBytes, what: operation)
        } catch {
            throw error.error
        }
    }

    /// One short line for terminals and the audit log. A scanner may quote the request's token.
    private func printable(_ reason: String) -> String? {
        let text = Redaction.text(reason, without: [scanner.token ?? ""])
        let words = text.unicodeScalars.split { $0 == " " || $0.properties.generalCategory == .control }
        let line = words.map { String($0) }.joined(separator: " ")
        return line.isEmpty ? nil : String(line.prefix(Self.maximumReasonLength))
    }
}
