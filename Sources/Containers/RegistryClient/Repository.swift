import AsyncHTTPClient
import FoundationEssentials
package import HostSystem
import LibCrypto
import NIOCore
import NIOHTTP1
package import SwarmCore
package import SwarmModel

/// How registries are reached.
package struct RegistrySettings: Sendable {
    package var insecure: InsecureRegistries
    package var trust: TrustStore
    package var proxy = ProxySettings()
    package var mirrors: [RegistryMirror] = []
    package var logins: NodeLogins?
    /// Tasks use a local tag without querying its registry.
    package var prefersOfflineImages = false

    package init(insecure: InsecureRegistries = .init(), trust: TrustStore = .init()) {
        (self.insecure, self.trust) = (insecure, trust)
    }

    /// As in Docker, what the operator has set for a registry also applies to its token server and its storage.
    func exchange(with registry: RegistryAddress, isPlainMirror: Bool = false) -> HTTPExchange {
        let isListed = isPlainMirror || insecure.isListed(registry)
        return HTTPExchange(trust: trust, proxy: proxy, registry: registry) { [insecure] in
            isListed || insecure.contains($0)
        }
    }
}

/// One image's repository in its registry (OCI distribution specification), for the time of one pull or push.
package actor Repository {
    /// What a token is asked for, and what a refusal is a refusal of.
    package enum Purpose: String, Sendable {
        case pull, push

        fileprivate var actions: String { self == .pull ? "pull" : "pull,push" }
    }

    package nonisolated let reference: ImageReference
    nonisolated let address: RegistryAddress
    nonisolated let exchange: HTTPExchange
    let credentials: RegistryCredentials?
    private nonisolated let purpose: Purpose
    private nonisolated let mirror: RegistryMirror?

    /// `https://host:port`, once the registry has answered there.
    private var base: String?
    private var challenges: [Challenge] = []
    private var token: AccessToken?
    /// A manifest that came along when only its descriptor was asked for.
    private var fetched: [String: [UInt8]] = [:]

    private struct AccessToken {
        var value: String
        var expiry: ContinuousClock.Instant
    }

    /// The largest answer of a token server, in bytes.
    private static let tokenBytesMax = 256 << 10
    /// The largest error that is read, in bytes.
    static let errorBytesMax = 64 << 10

    package init(
        _ reference: ImageReference, for purpose: Purpose = .pull, credentials: RegistryCredentials?,
        settings: RegistrySettings, mirror: RegistryMirror? = nil
    ) throws(SwarmError) {
        guard let address = mirror?.address ?? RegistryAddress(domain: reference.domain) else {
            throw SwarmError(
                .invalidArgument, "invalid reference format: \(reference): no registry \(reference.domain)")
        }
        (self.reference, self.purpose, self.mirror) = (reference, purpose, mirror)
        self.address = address
        self.credentials = credentials
        exchange = settings.exchange(with: address, isPlainMirror: mirror?.scheme == "http")
    }

    // MARK: Manifests

    /// What the reference names now. Asks without fetching, which registries with quotas do not count.
    package func resolve() async throws(SwarmError) -> BlobDescriptor {
        let name = reference.digest ?? reference.effectiveTag ?? ImageReference.defaultTag
        let (response, method) = try await manifestExchange(.HEAD, name)
        if method == .GET { return try await read(response, name, expected: reference.digest) }
        let type = String((response.headers.first(name: "content-type") ?? "").prefix { $0 != ";" })
        let digest = response.headers.first(name: "docker-content-digest") ?? reference.digest ?? ""
        let size = response.headers.first(name: "content-length").flatMap { Int64($0) }
        if let size, size > 0, ManifestDocument.isDigest(digest), MediaType.manifests.contains(type) {
            if let pinned = reference.digest, pinned != digest {
                throw SwarmError(
                    .unknown, "manifest verification failed for digest \(pinned): the registry answered with \(digest)")
            }
            return BlobDescriptor(mediaType: type, digest: digest, size: size)
        }
        return try await get(name, expected: reference.digest)
    }

    /// The manifest's bytes, whose digest has been verified.
    package func manifest(_ descriptor: BlobDescriptor) async throws(SwarmError) -> [UInt8] {
        if let bytes = fetched[descriptor.digest] { return bytes }
        _ = try await get(descriptor.digest, expected: descriptor.digest)
        return fetched[descriptor.digest] ?? []
    }

    private func get(_ name: String, expected: String?) async throws(SwarmError) -> BlobDescriptor {
        try await read(manifestExchange(.GET, name).response, name, expected: expected)
    }

    private func read(
        _ response: HTTPClientResponse, _ name: String, expected: String?
    ) async throws(SwarmError) -> BlobDescriptor {
        let what = HTTPExchange.shown(.GET, "\(base ?? "")/v2/\(reference.path)/manifests/\(name)")
        let bytes: [UInt8]
        do {
            bytes = try await HTTPExchange.collect(response, limit: ManifestDocument.bytesMax, what: what)
        } catch {
            throw error.error
        }
        let digest = SHA256.digest(of: bytes)
        if let expected, expected != digest {
            throw SwarmError(
                .unknown, "manifest verification failed for digest \(expected): the registry sent \(digest)")
        }
        fetched[digest] = bytes
        let type = (response.headers.first(name: "content-type") ?? "").prefix { $0 != ";" }
        return BlobDescriptor(mediaType: String(type), digest: digest, size: Int64(bytes.count))
    }

    /// A failed HEAD is repeated as GET: only that response explains the failure, and some registries reject HEAD.
    /// One that was only throttled stays a HEAD.
    private func manifestExchange(
        _ first: HTTPMethod, _ name: String
    ) async throws(SwarmError) -> (response: HTTPClientResponse, method: HTTPMethod) {
        var method = first
        return try await repeating { () async throws(TransferFailure) in
            while true {
                let response = try await request(
                    method, "manifests/\(name)", [("accept", MediaType.manifests.joined(separator: ", "))])
                if response.status == .ok { return (response, method) }
                let failure = await failure(of: response, .manifest)
                guard method == .HEAD, !(failure.mayRetry && failure.error.refusal == .limit) else { throw failure }
                method = .GET
                if failure.mayRetry { throw failure }
            }
        }
    }

    // MARK: Requests

    /// One request below `/v2/<repository>/`, with what the registry asks for to let us in.
    func request(
        _ method: HTTPMethod, _ path: String, _ headers: [(String, String)], content: RequestContent? = nil
    ) async throws(TransferFailure) -> HTTPClientResponse {
        let base = try await connect()
        return try await request(method, at: "\(base)/v2/\(reference.path)/\(path)", headers, content: content)
    }

    /// - Parameter url: a place that the registry named; only where it is its own does it see who we are.
    func request(
        _ method: HTTPMethod, at url: String, _ headers: [(String, String)], content: RequestContent?
    ) async throws(TransferFailure) -> HTTPClientResponse {
        let isOwn = HTTPExchange.isSameOrigin(url, try await connect())
        for attempt in 0...1 {
            var fields = HTTPHeaders(headers)
            if isOwn, let authorization = try await authorization() {
                fields.add(name: "authorization", value: authorization)
            }
            let response = try await exchange.send(method, url, headers: fields, content: content)
            guard response.status == .unauthorized, isOwn, attempt == 0 else { return response }
            // A token may have expired, or the registry asks for more here than at its front door.
            let asked = Challenge.parse(response.headers["www-authenticate"])
            guard !asked.isEmpty, token != nil || asked != challenges else { return response }
            (challenges, token) = (asked, nil)
        }
        preconditionFailure("the second attempt returned or threw")
    }

    /// Finds out how the registry is spoken to: TLS first; without it only where the operator allows.
    func connect() async throws(TransferFailure) -> String {
        if let base { return base }
        let schemes =
            mirror.map { [$0.scheme] } ?? (exchange.isInsecure(address) ? ["https", "http"] : ["https"])
        var failure: TransferFailure?
        for scheme in schemes {
            let candidate = "\(scheme)://\(address)\(mirror?.path ?? "")"
            let response: HTTPClientResponse
            do throws(TransferFailure) {
                response = try await exchange.send(.GET, "\(candidate)/v2/", headers: [:], delegates: true)
            } catch {
                // A refused connection is no reason to try again: whoever asked will.
                failure = TransferFailure(error.error, mayRetry: false)
                continue
            }
            switch response.status {
            case .ok: challenges = []
            case .unauthorized:
                challenges = Challenge.parse(response.headers["www-authenticate"])
                // This request names no repository, so a scope in its challenge is a placeholder, as at ghcr.io.
                for index in challenges.indices { challenges[index].parameters["scope"] = nil }
            case .notFound:
                throw TransferFailure(
                    SwarmError(.unavailable, "\(candidate)/v2/: \(address) is not a registry with API version 2"),
                    mayRetry: false)
            default: throw await self.failure(of: response, .ping)
            }
            base = candidate
            return candidate
        }
        throw failure ?? TransferFailure(SwarmError(.internal, "cannot reach \(address)"), mayRetry: false)
    }

    // MARK: Authorization

    /// - Parameter scope: what a token is asked for; by default, what this repository is used for.
    func authorization(scope: String? = nil) async throws(TransferFailure) -> String? {
        if let given = credentials?.registryToken, !given.isEmpty { return "Bearer \(given)" }
        if let bearer = challenges.first(where: { $0.scheme == "bearer" }) {
            if let token, token.expiry > .now { return "Bearer \(token.value)" }
            let fresh = try await fetchToken(bearer, scope: scope)
            token = fresh
            return "Bearer \(fresh.value)"
        }
        guard challenges.contains(where: { $0.scheme == "basic" }), let credentials, credentials.isBasic else {
            return nil
        }
        return credentials.basicAuthorization
    }

    /// Asks the registry's token server (Docker's token authentication specification).
    private func fetchToken(
        _ challenge: Challenge, scope: String?
    ) async throws(TransferFailure) -> AccessToken {
        guard let realm = challenge.parameters["realm"], URL(string: realm)?.host() != nil else {
            throw TransferFailure(
                SwarmError(.unauthenticated, "\(address) requires a token but names no token server"),
                mayRetry: false)
        }
        guard exchange.protects(realm) || credentials == nil else {
            throw TransferFailure(
                SwarmError(
                    .permissionDenied,
                    "\(address) asks for credentials at \(realm), which is not protected by TLS: correct the "
                        + "registry's external URL, or allow it with --insecure-registry \(address)"),
                mayRetry: false)
        }
        var scopes: [Substring] = []
        let own = scope ?? "repository:\(reference.path):\(purpose.actions)"
        let demanded = challenge.parameters["scope"] ?? ""
        for scope in "\(own) \(demanded)".split(separator: " ") where !scopes.contains(scope) {
            scopes.append(scope)
        }
        var fields: [(String, String)] = []
        if let service = challenge.parameters["service"] { fields.append(("service", service)) }
        let response: HTTPClientResponse
        if let refresh = credentials?.identityToken, !refresh.isEmpty {
            // OAuth takes one list of scopes, and the GET request one parameter for each.
            if !scopes.isEmpty { fields.append(("scope", scopes.joined(separator: " "))) }
            fields += [("grant_type", "refresh_token"), ("client_id", "swarmd"), ("refresh_token", refresh)]
            response = try await exchange.send(.POST, realm, headers: [:], content: .form(Self.encode(fields)))
        } else {
            fields += scopes.map { ("scope", String($0)) }
            var headers = HTTPHeaders()
            if let credentials, credentials.isBasic {
                headers.add(name: "authorization", value: credentials.basicAuthorization)
                fields.append(("account", credentials.username))
            }
            let separator = realm.contains("?") ? "&" : "?"
            response = try await exchange.send(.GET, realm + separator + Self.encode(fields), headers: headers)
        }
        guard response.status == .ok else { throw await failure(of: response, .token) }
        let bytes = try await HTTPExchange.collect(
            response, limit: Self.tokenBytesMax, what: HTTPExchange.shown(.GET, realm))
        guard let answer = try? JSONDecoder().decode(TokenAnswer.self, from: Data(bytes)),
            let value = answer.token ?? answer.accessToken, !value.isEmpty,
            value.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f })
        else {
            throw TransferFailure(
                SwarmError(.unauthenticated, "the token server \(realm) did not answer with a token"), mayRetry: false)
        }
        // Renewed a little early; the specification's default is a minute.
        let seconds = min(max(answer.expiresIn ?? 60, 10), 24 * 3600)
        return AccessToken(value: value, expiry: .now + .seconds(seconds * 9 / 10))
    }

    private struct TokenAnswer: Decodable {
        var token: String?
        var accessToken: String?
        var expiresIn: Int?

        enum CodingKeys: String, CodingKey {
            case token, accessToken = "access_token", expiresIn = "expires_in"
        }
    }

    /// `application/x-www-form-urlencoded`: everything but unreserved characters escaped (RFC 3986 §2.3).
    static func encode(_ fields: [(String, String)]) -> String {
        fields.map { "\($0.0.urlEncoded())=\($0.1.urlEncoded())" }.joined(separator: "&")
    }

    // MARK: Failures

    enum Subject: Equatable { case ping, token, manifest, blob(String), upload }

    /// What a refusal means, in the words that Docker's users know.
    func failure(of response: HTTPClientResponse, _ subject: Subject) async -> TransferFailure {
        // A refusal whose explanation cannot be read is explained by its status.
        let body = (try? await HTTPExchange.collect(response, limit: Self.errorBytesMax, what: "")) ?? []
        let told = RegistryErrors.words(body)
        let name = reference.familiarName
        func denied(_ fallback: String) -> String {
            "\(purpose.rawValue) access denied for \(name), repository does not exist or may require 'docker login': "
                + (told?.text ?? fallback)
        }
        let isLimit = response.status == .tooManyRequests || told?.code == "TOOMANYREQUESTS"
        // A token server that has given us a token has accepted the login.
        let blamesLogin = credentials != nil && (subject == .token || token == nil)
        // Docker Hub has no private official images, so a login would not help.
        let isOfficial = reference.domain == ImageReference.defaultDomain && reference.path.hasPrefix("library/")
        func refused(_ code: SwarmError.Code, _ text: String) -> TransferFailure {
            let reason: SwarmError.Reason =
                blamesLogin ? .registry(.loginRefused) : isOfficial ? .noSuchImage : .registry(.loginRequired)
            return TransferFailure(SwarmError(code, text, reason: reason), mayRetry: false)
        }
        switch response.status.code {
        case 401 where blamesLogin:
            let text = "unauthorized: authentication required: \(address) refused the credentials given for \(name)"
            let reason = told.flatMap { text.hasPrefix($0.text) ? nil : ": \($0.text)" } ?? ""
            return refused(.unauthenticated, text + reason)
        case 400 where subject == .token && credentials != nil:
            // OAuth's status for a refresh token that has expired.
            let text = "\(address) refused the credentials given for \(name): \(told?.text ?? "400 Bad Request")"
            return refused(.unauthenticated, text)
        case 401: return refused(.unauthenticated, denied("unauthorized: authentication required"))
        case 403 where !isLimit:
            return refused(.permissionDenied, denied("denied: requested access to the resource is denied"))
        case 404:
            let text =
                switch subject {
                case .blob(let digest): "blob \(digest) of \(name) not found: \(told?.text ?? "blob unknown")"
                case .upload: "\(address) does not accept the repository name \(name): \(told?.text ?? "not found")"
                case _ where told?.code == "NAME_UNKNOWN": "repository \(name) not found: \(told?.text ?? "")"
                default:
                    "manifest for \(reference.familiar) not found: "
                        + (told?.text ?? "manifest unknown: manifest unknown")
                }
            return TransferFailure(SwarmError(.notFound, text), mayRetry: false)
        default:
            let status = "\(response.status.code) \(response.status.reasonPhrase)"
            var text = "received unexpected HTTP status: \(status)"
            if let told { text = told.code.isEmpty ? "\(text): \(told.text)" : told.text }
            let now = Timestamp(seconds: Date().timeIntervalSince1970) ?? .zero
            let wait = RetryAfter.demanded(by: response.headers, now: now)
            if let wait { text += " (retry after \(GoDuration.format(wait.wholeNanoseconds)))" }
            // Docker Hub's quota, as in `0;w=21600`, takes hours to come back.
            let isUsedUp = response.headers.first(name: "ratelimit-remaining")?.prefix { $0 != ";" } == "0"
            let isTemporary = isLimit ? wait != nil || !isUsedUp : response.status.code >= 500
            let reason: SwarmError.Reason? = isLimit ? .registry(.limit, retryAfter: wait) : nil
            var failure = TransferFailure(
                SwarmError(.unavailable, "\(address): \(text)", reason: reason),
                mayRetry: isTemporary && wait ?? .zero <= RetryAfter.maximumWait)
            failure.retryAfter = wait
            return failure
        }
    }
}
