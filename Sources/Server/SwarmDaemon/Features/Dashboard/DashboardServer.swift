import APITypes
import ClusterSecurity
import Dashboard
import Diagnostics
import DockerAPI
import EngineHTTP
import FoundationEssentials
import HostSystem
import LibCrypto
import Logging
import NIOHTTP1
import NIOSSL
import SwarmCore
import SwarmNode

/// The dashboard's routes, which every API address has, and the listener of `--dashboard-addr`.
final class DashboardServer: DaemonFeature {
    nonisolated static let settings: [DaemonSetting] = DashboardSettings.rows
    /// A browser opens up to six connections.
    private static let maximumClients = 1024
    /// A start renews the self-signed certificate a month earlier.
    private static let renewalLead: Duration = .seconds(60 * 86_400)

    private struct Site: Encodable {
        var url: String
        var fingerprint: String?

        enum CodingKeys: String, CodingKey { case url = "URL", fingerprint = "Fingerprint" }
    }

    private let context: NodeContext
    private let routes: DashboardRoutes
    /// Of the self-signed certificate, if one is in use.
    private var fingerprint: String?
    private var selfSigned: (tls: ServerTLS, term: Expiry.Term)?
    private var renewalFailure: (cause: String, retryAt: Instant)?
    private var files: () -> [String: String] = { [:] }

    nonisolated static func validate(_ configuration: DaemonConfiguration) throws(SwarmError) {
        try configuration.dashboard.validate()
    }

    init(_ node: NodeParts) { (context, routes) = (node.context, DashboardRoutes(NodeDashboardSource(node))) }

    func addCalls(to calls: ClusterCallServer) { NodeDashboardSource.addCalls(to: calls, context) }

    func start(on host: DaemonHost) async {
        files = host.dashboardFiles
        TrafficObserver.addCalls(on: host)
    }

    private nonisolated var settings: DashboardSettings { context.configuration.dashboard }

    func run(_ api: NodeAPI) async { if settings.address != nil { await routes.recordUsage() } }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        routes.add(to: &router)
        router.on(.GET, "/swarmd/dashboard", access: .viewer, stacks: .shared) { [self] _ in
            let own = await api.localState().nodeAddress
            guard
                let origin = settings.origin(
                    api: context.configuration.tls, nodeAddress: own.isEmpty ? context.facts.hostname : own)
            else {
                throw SwarmError(
                    .notFound, "this daemon serves no dashboard: start it with --dashboard-addr 127.0.0.1:9000")
            }
            let site = Site(url: origin.description, fingerprint: await fingerprint)
            return try .report(site)
        }
    }

    /// Nil without `--dashboard-addr`.
    func listener(_ protect: (ListenerPolicy) -> Router, headers: [(String, String)]) throws(SwarmError) -> Listener? {
        guard let address = settings.address else { return nil }
        var router = protect(.needsToken)
        router.authenticate = { [authenticate = router.authenticate] identity, head in
            if head.uri.hasPrefix(SignIn.path) { return try await authenticate(identity, head) }
            // Nothing else is open here, not even `/_ping`.
            do { return try await authenticate(identity, head) } catch let missing as MissingCredentials {
                throw missing.refusal
            }
        }
        let tls = try tlsContext()
        var listener = Listener(
            .tcp(host: address.host, port: address.port), router: router,
            commonHeaders: headers + DashboardSite.headers, logger: context.logger)
        if let tls { listener.tls = { tls.context } }
        listener.maximumClients = Self.maximumClients
        listener.isOptional = true
        listener.frontend = DashboardSite(files: files(), usesTLS: tls != nil, publicOrigin: settings.url)
        var metadata: Logger.Metadata = [
            "url": "\(settings.url ?? SiteOrigin(usesTLS: tls != nil, host: address.host, port: address.port))"
        ]
        metadata["certificate.sha256"] = fingerprint.map { "\($0)" }
        context.logger.info("serving the dashboard; 'swarmctl dashboard' prints a sign-in link", metadata: metadata)
        return listener
    }

    func tick() {
        guard let term = selfSigned?.term else { return }
        let now: Timestamp = context.clock.timestamp()
        guard now < term.start || now + Self.renewalLead > term.end,
            renewalFailure.map({ $0.retryAt <= context.clock.now() }) ?? true
        else { return }
        do {
            _ = try useSelfSigned()
            renewalFailure = nil
            context.logger.info(
                "the dashboard's certificate was renewed", metadata: ["certificate.sha256": "\(fingerprint ?? "")"])
        } catch { renewalFailure = ("\(error)", context.clock.now() + .seconds(60)) }
    }

    func expiries() async -> [Expiry] {
        guard let term = selfSigned?.term else { return [] }
        var expiry = Expiry(.dashboardCertificate, "dashboard", "the dashboard's self-signed certificate", term)
        expiry.cause = renewalFailure?.cause
        return [expiry]
    }

    private func tlsContext() throws(SwarmError) -> ServerTLS? {
        switch settings.security(api: context.configuration.tls) {
        case .plain: return nil
        case .files(let certificate, let key):
            do {
                return try ServerTLS(ServerTLS.Files(certificate: certificate, key: key), logger: context.logger)
            } catch {
                throw SwarmError(
                    .invalidArgument,
                    "cannot serve the dashboard with \(certificate) and \(key): they must be readable PEM files of a "
                        + "certificate and its key", cause: "\(error)")
            }
        case .selfSigned:
            do { return try useSelfSigned() } catch {
                throw SwarmError(.internal, "cannot create the dashboard's certificate", cause: "\(error)")
            }
        }
    }

    private func useSelfSigned() throws -> ServerTLS {
        let own = try selfSignedCertificate()
        let chain = [try NIOSSLCertificate(bytes: own.der, format: .der)]
        let key = try NIOSSLPrivateKey(bytes: own.key, format: .der)
        try selfSigned?.tls.replace(chain: chain, key: key)
        let tls: ServerTLS = try selfSigned?.tls ?? ServerTLS(chain: chain, key: key)
        selfSigned = (tls, try X509Certificate(der: own.der).term)
        fingerprint = own.fingerprint
        return tls
    }

    private func selfSignedCertificate() throws -> SelfSignedCertificate {
        let (path, now) = (context.configuration.dataDirectory + "/dashboard.pem", context.clock.timestamp())
        let hosts = [SiteOrigin("https://" + context.facts.hostname), settings.url, settings.address].compactMap(\.self)
        let names = Set(hosts.filter { !$0.isAddress }.map(\.host) + ["localhost"]).sorted()
        let saved = FileManager.default.contents(atPath: path)
        if let kept = saved.flatMap({ SelfSignedCertificate(pem: Array($0), names: names, at: now) }) { return kept }
        let made = try SelfSignedCertificate(names: names, at: now)
        try ProtectedFile.replace(path, with: made.pem)
        return made
    }
}
