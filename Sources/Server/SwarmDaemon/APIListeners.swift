import DockerAPI
import EngineHTTP
import FoundationEssentials
import HostSystem
import Logging
import NIOSSL
import SwarmCore

/// The listeners that a configuration asks for.
struct APIListeners {
    private let configuration: DaemonConfiguration

    init(_ configuration: DaemonConfiguration) { self.configuration = configuration }

    func make(
        _ router: (ListenerPolicy) -> Router, _ headers: [(String, String)], _ logger: Logger, group: UInt32? = nil
    ) throws(SwarmError) -> [Listener] {
        let addresses = try configuration.addresses()
        var tls: ServerTLS?
        if let files { tls = try ServerTLS(files, logger: logger) }
        return addresses.map { address in
            switch address {
            case .unix(let path):
                return Listener(
                    .unix(path: path, mode: 0o660, group: group), router: router(.trustsConnection),
                    commonHeaders: headers, logger: logger)
            case .tcp(let host, let port):
                if tls == nil {
                    let risk =
                        configuration.tls.requiresToken
                        ? "tokens cross the network in clear text"
                        : "any client that can reach this address has root access"
                    logger.warning("the API is served without TLS: \(risk)", metadata: ["address": "\(address)"])
                }
                let guardian = Guardian.network(names: tls == nil ? names(host) : nil)
                var listener = Listener(
                    .tcp(host: host, port: port), guardian: guardian,
                    router: router(configuration.tls.policy), commonHeaders: headers, logger: logger)
                if let tls { listener.tls = { tls.context } }
                listener.isOptional = !addresses.allSatisfy(\.isTCP)
                return listener
            }
        }
    }

    /// What `--metrics-addr` asks for: counts, which nobody can change anything with.
    func metrics(_ router: Router, _ logger: Logger) throws(SwarmError) -> Listener? {
        guard let text = configuration.metricsAddress,
            case .tcp(let host, let port) = try APIAddress("tcp://" + text)
        else { return nil }
        var listener = Listener(
            .tcp(host: host, port: port), guardian: .network(names: nil), router: router, commonHeaders: [],
            logger: logger)
        listener.maximumClients = MetricsScraper.maximumClients
        listener.isOptional = true
        return listener
    }

    /// Names that a client may call this machine by.
    private func names(_ host: String) -> Set<String> {
        ["localhost", host.lowercased(), ProcessInfo.processInfo.hostName.lowercased()]
    }

    /// Nil if no address is served with TLS.
    var files: ServerTLS.Files? {
        let tls = configuration.tls
        guard tls.encrypts, (try? configuration.addresses())?.contains(where: \.isTCP) == true else { return nil }
        return ServerTLS.Files(
            certificate: tls.certificate, key: tls.key, authority: tls.acceptsCertificates ? tls.authority : nil,
            requiresClientCertificate: tls.isOn)
    }
}

extension APISecurity {
    var encrypts: Bool { isOn || acceptsTokens }
    var acceptsCertificates: Bool { encrypts && !authority.isEmpty }

    /// What a request over TCP gets without a token.
    var policy: ListenerPolicy {
        if requiresToken || encrypts && !acceptsCertificates { return .needsToken }
        return encrypts ? .needsTokenOrCertificate : .trustsConnection
    }
}
