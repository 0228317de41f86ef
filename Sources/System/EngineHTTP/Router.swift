package import NIOHTTP1
import SwarmCore
package import SwarmModel

/// Docker's routes: literal segments, `{name}` for one segment, `{name...}` for one or more (image names).
package struct Router: Sendable {
    package typealias Handler = @Sendable (Request) async throws -> Response
    /// Decides a caller's role. It may throw an ``APIError`` to reject the request.
    package typealias Authenticator = @Sendable (Principal.Identity, HTTPRequestHead) async throws -> Principal
    /// Receives every request's route (nil if none matched), its status and the time until its response began.
    package typealias Observer = @Sendable (Declaration?, HTTPResponseStatus, Duration) -> Void

    /// Access is decided by who can connect: by the socket's mode, or by the TLS client certificate.
    package static let everyClientIsAdmin: Authenticator = { identity, _ in Principal(identity, role: .admin) }

    package struct Declaration: Sendable {
        package let method: HTTPMethod
        package let pattern: String
        package let access: AccessLevel
        package let stacks: StackScope
    }

    private enum Piece: Sendable {
        case literal(String)
        case one(String)
        case many(String)
    }

    private struct Route: Sendable {
        var declaration: Declaration
        var pieces: [Piece]
        var handler: Handler
    }

    /// By first segment: buckets stay short, so a linear search is enough.
    private var routes: [String: [Route]] = [:]
    package let versions: ClosedRange<APIVersion>

    private let describe: @Sendable (any Error) -> APIError
    private let observe: Observer
    /// Each listener has its own copy of the router, and may give it another authenticator.
    package var authenticate: Authenticator
    package var revocation: (any RevocationCheck)?
    package var auditor: (any RequestAuditor)?
    /// All copies of a router share it.
    package var budget: RequestBudget?

    /// An error may quote the request.
    private static let maximumErrorBytes = 32 << 10

    /// - Parameters:
    ///   - authenticate: runs before the handler of every matched request.
    ///   - describe: what to answer for an error of a handler that is no ``APIError``.
    package init(
        versions: ClosedRange<APIVersion>,
        authenticate: @escaping Authenticator = everyClientIsAdmin,
        observe: @escaping Observer = { _, _, _ in },
        describe: @escaping @Sendable (any Error) -> APIError = { APIError(.internalServerError, "\($0)") }
    ) {
        self.versions = versions
        self.authenticate = authenticate
        self.observe = observe
        self.describe = describe
    }

    package var declarations: [Declaration] { routes.values.joined().map(\.declaration) }

    /// Declares a route.
    ///
    /// A handler that never waits for a disk may pass `mayBlock: false`, and then runs on its connection's event loop
    /// for the small requests of admins.
    package mutating func on(
        _ method: HTTPMethod, _ pattern: String, access: AccessLevel, stacks: StackScope = .refused,
        mayBlock: Bool = true, _ handler: @escaping Handler
    ) {
        let pieces = pattern.split(separator: "/").map { text -> Piece in
            guard text.hasPrefix("{"), text.hasSuffix("}") else { return .literal(String(text)) }
            let name = text.dropFirst().dropLast()
            return name.hasSuffix("...") ? .many(String(name.dropLast(3))) : .one(String(name))
        }
        guard case .literal(let first)? = pieces.first else {
            preconditionFailure("pattern needs a literal start")
        }
        let placed = mayBlock ? Self.offLoop(handler) : handler
        let declaration = Declaration(method: method, pattern: pattern, access: access, stacks: stacks)
        routes[first, default: []].append(Route(declaration: declaration, pieces: pieces, handler: placed))
    }

    /// Replaces the handlers of some routes. A new handler runs after the caller's rights have been checked.
    package mutating func wrap(where isChosen: (Declaration) -> Bool, _ wrapper: (@escaping Handler) -> Handler) {
        routes = routes.mapValues { bucket in
            bucket.map { route in
                var route = route
                if isChosen(route.declaration) { route.handler = wrapper(route.handler) }
                return route
            }
        }
    }

    /// A copy that has only some of the routes.
    package func keeping(where isChosen: (Declaration) -> Bool) -> Router {
        var copy = self
        copy.routes = routes.mapValues { bucket in bucket.filter { isChosen($0.declaration) } }
        return copy
    }

    /// The handler, and what it streams, on the global pool.
    ///
    /// An event loop has other connections, too, and who is called from a task that prefers the loop runs on it: a tree
    /// of files that is walked there would hold up everybody.
    private static func offLoop(_ handler: @escaping Handler) -> Handler {
        { request in
            var response = try await withTaskExecutorPreference(globalConcurrentExecutor) {
                try await handler(request)
            }
            switch response.body {
            case .bytes: break
            case .stream(let produce):
                response.body = .stream { writer in
                    try await withTaskExecutorPreference(globalConcurrentExecutor) { try await produce(writer) }
                }
            case .hijack(let serve):
                response.body = .hijack { connection in
                    try await withTaskExecutorPreference(globalConcurrentExecutor) { try await serve(connection) }
                }
            }
            return response
        }
    }

    package func respond(
        to head: HTTPRequestHead, body: RequestBody, from identity: Principal.Identity
    ) async -> Response {
        let start = ContinuousClock.now
        var matched: Declaration?
        let response = await dispatch(head, body, identity, &matched)
        observe(matched, response.status, .now - start)
        return response
    }

    /// Runs work that was asked for on an upgraded connection, with the rights and the audit record of a route.
    package func perform<Value>(
        _ method: HTTPMethod, _ pattern: String, as principal: Principal, _ work: () async throws -> Value
    ) async throws(APIError) -> Value {
        var result: Result<Value, APIError> = .failure(APIError(.notFound, "page not found"))
        guard let route = declarations.first(where: { $0.method == method && $0.pattern == pattern }) else {
            return try result.get()
        }
        func serve() async -> RequestOutcome {
            do {
                try route.check(principal)
                result = .success(try await work())
                return RequestOutcome(response: Response(.ok), principal: principal)
            } catch {
                let failure: APIError = error as? APIError ?? describe(error)
                result = .failure(failure)
                return RequestOutcome(response: Response(failure.status), principal: principal, error: failure.message)
            }
        }
        let attempt = RequestAttempt(route: route, identity: principal.identity, captures: [:], query: [])
        if let auditor { _ = await auditor.audit(attempt, serve) } else { _ = await serve() }
        return try result.get()
    }

    private func dispatch(
        _ head: HTTPRequestHead, _ body: RequestBody, _ identity: Principal.Identity, _ matched: inout Declaration?
    ) async -> Response {
        guard !HeadLimit.hasTooManyParts(head.uri) else { return HeadLimit.refusal }
        let (path, query) = Self.split(head.uri)
        var segments = path.split(separator: "/", omittingEmptySubsequences: true)
        var version: APIVersion?
        if let first = segments.first, first.first == "v", let asked = APIVersion(first.dropFirst()) {
            segments.removeFirst()
            version = asked
            if asked > versions.upperBound {
                return .error(
                    .badRequest,
                    "client version \(asked) is too new. Maximum supported API version is \(versions.upperBound)"
                )
            }
            if asked < versions.lowerBound {
                return .error(
                    .badRequest,
                    "client version \(asked) is too old. Minimum supported API version is "
                        + "\(versions.lowerBound), please upgrade your client to a newer version"
                )
            }
        }
        let decoded = segments.map(percentDecoded)
        for route in routes[decoded.first ?? "", default: []] where route.declaration.method == head.method {
            guard let captures = Self.match(route.pieces[...], decoded[...]) else { continue }
            let declaration = route.declaration
            matched = declaration
            func serve() async -> RequestOutcome {
                await self.serve(route, head, body, identity) { principal, body in
                    Request(
                        method: head.method, segments: decoded, query: query, version: version, head: head, body: body,
                        principal: principal, captures: captures)
                }
            }
            guard let auditor else { return await serve().response }
            var attempt = RequestAttempt(route: declaration, identity: identity, captures: captures, query: query)
            attempt.traceParent = head.headers.first(name: "traceparent")
            return await auditor.audit(attempt, serve)
        }
        return .error(.notFound, "page not found")
    }

    /// Authenticates the caller, checks its rights and runs the handler.
    private func serve(
        _ route: Route, _ head: HTTPRequestHead, _ body: RequestBody, _ identity: Principal.Identity,
        _ makeRequest: (Principal, RequestBody) -> Request
    ) async -> RequestOutcome {
        let declaration = route.declaration
        var caller: Principal?
        do {
            let principal = try await principal(identity, head, for: declaration)
            caller = principal
            try declaration.check(principal)
            let check = revocation?.applies(to: principal) == true ? revocation : nil
            // A caller without credentials has no stack at all.
            let isAnonymous = principal.stacks == []
            let owner: PoolOwner = isAnonymous ? .group("callers without credentials") : principal.poolOwner
            if !isAnonymous { try body.client?.admit(owner, head: head, to: budget) }
            var own = check?.checking(body, of: principal) ?? body
            (own.watch, own.declaredBytes) = (body.watch, head.declaredBodyBytes)
            own.account = budget.map { BodyAccount($0, owner: owner) }
            defer { own.account?.close() }
            // A large body, or a team's many requests, would hold up the event loop, which also serves other nodes.
            let mayBlock = owner != .admin || own.declaredBytes ?? .max > RequestBudget.freeBytes
            var response = try await (mayBlock ? Self.offLoop(route.handler) : route.handler)(
                makeRequest(principal, own))
            if let check { response.body = check.checking(response.body, of: principal) }
            return RequestOutcome(response: response, principal: principal)
        } catch {
            var failure = error as? APIError ?? describe(error)
            if failure.message.utf8.count > Self.maximumErrorBytes {
                let (text, half) = (failure.message.utf8, Self.maximumErrorBytes / 2)
                failure.message = String(
                    decoding: Array(text.prefix(half)) + "...".utf8 + text.suffix(half), as: UTF8.self)
            }
            var response = Response.error(failure.status, failure.message)
            if failure.status == .unauthorized { response.headers.add(name: "WWW-Authenticate", value: "Bearer") }
            if failure.status == .tooManyRequests || failure.status == .serviceUnavailable {
                response.headers.add(name: "Retry-After", value: "1")
            }
            return RequestOutcome(response: response, principal: caller, error: failure.message)
        }
    }

    private func principal(
        _ identity: Principal.Identity, _ head: HTTPRequestHead, for declaration: Declaration
    ) async throws -> Principal {
        do { return try await authenticate(identity, head) } catch let missing as MissingCredentials {
            guard declaration.access == .open else { throw missing.refusal }
            return Principal(identity, role: .viewer, stacks: [])
        }
    }

    private static func match(_ pieces: ArraySlice<Piece>, _ segments: ArraySlice<String>) -> [String:
        String]?
    {
        guard let piece = pieces.first else { return segments.isEmpty ? [:] : nil }
        guard let segment = segments.first else { return nil }
        switch piece {
        case .literal(let text):
            return text == segment ? match(pieces.dropFirst(), segments.dropFirst()) : nil
        case .one(let name):
            guard var rest = match(pieces.dropFirst(), segments.dropFirst()) else { return nil }
            rest[name] = segment
            return rest
        case .many(let name):
            // Longest first, so that `/images/json/json` is the image called `json`.
            for count in stride(from: segments.count, to: 0, by: -1) {
                guard var rest = match(pieces.dropFirst(), segments.dropFirst(count)) else { continue }
                rest[name] = segments.prefix(count).joined(separator: "/")
                return rest
            }
            return nil
        }
    }

    private static func split(_ uri: String) -> (Substring, [(name: String, value: String)]) {
        // `http://host/path` is legal and proxies send it.
        var target = uri[...]
        if target.hasPrefix("http://") || target.hasPrefix("https://") {
            target = target.drop { $0 != ":" }.dropFirst(3).drop { $0 != "/" }
        }
        guard let mark = target.firstIndex(of: "?") else { return (target, []) }
        let pairs = target[target.index(after: mark)...].split(separator: "&").map { pair in
            let cut = pair.firstIndex(of: "=") ?? pair.endIndex
            let value = cut == pair.endIndex ? "" : pair[pair.index(after: cut)...]
            return (name: percentDecoded(pair[..<cut], plus: true), value: percentDecoded(value, plus: true))
        }
        return (target[..<mark], pairs)
    }
}

private func percentDecoded(_ text: Substring) -> String { percentDecoded(text, plus: false) }

private func percentDecoded(_ text: Substring, plus: Bool) -> String {
    let bytes = text.utf8
    guard bytes.contains(UInt8(ascii: "%")) || (plus && bytes.contains(UInt8(ascii: "+"))) else {
        return String(text)
    }
    let spaced = plus ? String(decoding: bytes.map { $0 == UInt8(ascii: "+") ? 0x20 : $0 }, as: UTF8.self)[...] : text
    return String(decoding: spaced.percentDecodedBytes, as: UTF8.self)
}
