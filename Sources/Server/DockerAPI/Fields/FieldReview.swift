import EngineHTTP
import NIOCore
import NIOHTTP1
import SwarmCore
import Synchronization

/// Checks one request against its ``RouteFields``, and adds the warnings to its response.
final class FieldReview: Sendable {
    /// Receives a warning about a change, with its route, if Docker's client would not print it.
    typealias Log = @Sendable (_ route: String, _ warning: String) -> Void

    /// Proxies reject responses with long headers.
    private static let headerWarningsMax = 8
    private static let local = TaskLocal<FieldReview?>(wrappedValue: nil)

    private let fields: RouteFields
    private let query: [(name: String, value: String)]
    private let findings = Mutex(FieldFindings())

    private init(_ fields: RouteFields, _ request: Request) { (self.fields, query) = (fields, request.query) }

    /// Covers the routes that the router has now, except those that are not Docker's.
    static func add(to router: inout Router, log: @escaping Log) {
        for route in router.declarations where !route.pattern.hasPrefix("/swarmd/") {
            let name = route.method.rawValue + " " + route.pattern
            let fields = RouteFields.all[name] ?? RouteFields()
            let isLogged = fields.channel != .list && route.method != .GET && route.method != .HEAD
            router.wrap(where: { $0.pattern == route.pattern && $0.method == route.method }) { handler in
                { request in
                    guard fields.body != nil || !request.query.isEmpty else { return try await handler(request) }
                    let review = FieldReview(fields, request)
                    if fields.body == nil { try review.check(.null) }
                    let response = try await local.withValue(review) { try await handler(request) }
                    let warnings = review.findings.withLock { $0.warnings }
                    guard !warnings.isEmpty else { return response }
                    if isLogged { log(name, warnings.prefix(headerWarningsMax).joined(separator: ". ")) }
                    return review.adding(warnings, to: response)
                }
            }
        }
    }

    /// Checks the body that the current request's handler has decoded, before the handler acts on it.
    static func check(body bytes: [UInt8]) throws(SwarmError) {
        guard let review = local.get(), review.fields.body != nil else { return }
        try review.check((try? JSONValue(parsing: bytes)) ?? .null)
    }

    private func check(_ body: JSONValue) throws(SwarmError) {
        var found = FieldFindings()
        found.check(query: query, against: fields.query, body: body)
        if let table = fields.body {
            let known = query.map(\.name).filter { fields.query.rules[$0] != nil }
            found.check(body: body, against: table, parameters: Array(Set(known)))
        }
        if let refusal = found.refusal { throw SwarmError(.invalidArgument, refusal) }
        findings.withLock { [found] in $0 = found }
    }

    private func adding(_ warnings: [String], to response: Response) -> Response {
        guard fields.channel != .header, case .bytes(let bytes) = response.body,
            var answer = try? JSONValue(parsing: Array(bytes.readableBytesView))
        else {
            var response = response
            let rest = warnings.count > Self.headerWarningsMax ? [FieldFindings.more] : []
            let text = (warnings.prefix(Self.headerWarningsMax) + rest).joined(separator: ". ")
            response.headers.add(name: "X-Swarmd-Warning", value: text)
            return response
        }
        if fields.channel == .list {
            answer["Warnings"] = .array((answer["Warnings"]?.elements ?? []) + warnings.map { .string($0) })
        } else {
            let lines = [answer["Warning"]?.text ?? ""].filter { !$0.isEmpty } + warnings
            answer["Warning"] = .string(lines.joined(separator: "\n"))
        }
        return .json(response.status, answer.compact)
    }
}
