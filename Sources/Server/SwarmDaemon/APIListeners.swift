import DockerAPI
import EngineHTTP
import Glibc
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
        let isOpen = addresses.contains(where: \.isTCP)
        let tls = configuration.tls.encrypts && isOpen ? try context() : nil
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
                    .tcp(host: host, port: port), tls: tls, guardian: guardian,
                    router: router(configuration.tls.policy), commonHeaders: headers, logger: logger)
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
        var buffer = [CChar](repeating: 0, count: 256)
        var names: Set = ["localhost", host.lowercased()]
        if unsafe gethostname(&buffer, buffer.count) == 0 {
            let name = String(
                decoding: buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
            names.insert(name.lowercased())
        }
        return names
    }

    /// TLS 1.2 or newer, as Docker has it, with a client certificate of the authority if there is one.
    private func context() throws(SwarmError) -> NIOSSLContext {
        let files = configuration.tls
        func read<Value>(_ file: String, _ body: () throws -> Value) throws(SwarmError) -> Value {
            do {
                return try body()
            } catch {
                throw SwarmError(
                    .invalidArgument, "\(file) cannot be used: it must be a readable PEM file", cause: "\(error)")
            }
        }
        let chain = try read(files.certificate) { try PEMLoader.certificates(files.certificate) }
        let key = try read(files.key) { try PEMLoader.key(files.key) }
        var settings = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        if files.acceptsCertificates {
            let authorities = try read(files.authority) { try PEMLoader.certificates(files.authority) }
            settings.trustRoots = .certificates(authorities)
            settings.certificateVerification = files.isOn ? .noHostnameVerification : .optionalVerification
        }
        settings.minimumTLSVersion = .tlsv12
        settings.applicationProtocols = ["http/1.1"]
        let checked = settings
        return try read(files.certificate) { try NIOSSLContext(configuration: checked) }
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
