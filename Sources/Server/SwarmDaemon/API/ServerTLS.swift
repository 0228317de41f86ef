import ContainerdRuntime
import HostSystem
import Logging
import NIOSSL
import SwarmCore
import Synchronization

/// The TLS context of a listener. It follows the listener's files: new connections get renewed ones, and open
/// connections stay.
final class ServerTLS: Sendable {
    struct Files: Sendable {
        var certificate: String
        var key: String
        /// The CAs of the clients' certificates.
        var authority: String?
        var requiresClientCertificate: Bool = false
    }

    private struct State {
        var context: NIOSSLContext
        var versions: [Int] = []
        var failure: String?
    }

    private static let checkInterval: Duration = .seconds(2)

    private let state: Mutex<State>

    var context: NIOSSLContext { state.withLock { $0.context } }

    init(_ files: Files, logger: Logger) throws(SwarmError) {
        state = Mutex(try Self.load(files, after: nil))
        Task.detached { [weak self] in
            while await Ticks.next(every: Self.checkInterval), let self {
                try? await BlockingWork.run { self.refresh(files, logger: logger) }
            }
        }
    }

    init(chain: [NIOSSLCertificate], key: NIOSSLPrivateKey) throws {
        state = Mutex(State(context: try NIOSSLContext(configuration: Self.configuration(chain, key))))
    }

    func replace(chain: [NIOSSLCertificate], key: NIOSSLPrivateKey) throws {
        let context = try NIOSSLContext(configuration: Self.configuration(chain, key))
        state.withLock { $0.context = context }
    }

    private func refresh(_ files: Files, logger: Logger) {
        let old: State = state.withLock { $0 }
        var new: State = old
        do { new = try Self.load(files, after: old) } catch { new.failure = "\(error)" }
        state.withLock { [new] in $0 = new }
        if new.versions != old.versions {
            logger.info("TLS files read again", metadata: ["certificate": "\(files.certificate)"])
        }
        if let failure = new.failure, failure != old.failure {
            logger.warning("a TLS file cannot be used, so the previous one stays", metadata: ["error": "\(failure)"])
        }
    }

    private static func load(_ files: Files, after old: State?) throws(SwarmError) -> State {
        func read(_ path: String, key: String? = nil) throws(SwarmError) -> TLSFileCache.Contents {
            do { return try TLSFileCache.shared.read(path, key: key, opensPipes: old == nil) } catch {
                throw SwarmError(
                    .invalidArgument, "\(error.path) cannot be used: it must be a readable PEM file", cause: error.cause
                )
            }
        }
        let pair: TLSFileCache.Contents = try read(files.certificate, key: files.key)
        var authority: TLSFileCache.Contents?
        if let path = files.authority { authority = try read(path) }
        let versions: [Int] = [pair.version, authority?.version ?? 0]
        let failure: String? = pair.failure ?? authority?.failure
        if let old, old.versions == versions {
            return State(context: old.context, versions: versions, failure: failure)
        }
        guard let key = pair.key else { throw SwarmError(.internal, "\(files.key) was not read") }
        var settings: TLSConfiguration = configuration(pair.certificates, key)
        if let authority {
            settings.trustRoots = .certificates(authority.certificates)
            settings.certificateVerification =
                files.requiresClientCertificate ? .noHostnameVerification : .optionalVerification
        }
        do {
            return State(context: try NIOSSLContext(configuration: settings), versions: versions, failure: failure)
        } catch {
            throw SwarmError(
                .invalidArgument, "\(files.certificate) cannot be used: it must be a readable PEM file",
                cause: failure ?? "\(error)")
        }
    }

    /// TLS 1.2 or newer, as Docker has it.
    private static func configuration(_ chain: [NIOSSLCertificate], _ key: NIOSSLPrivateKey) -> TLSConfiguration {
        var settings: TLSConfiguration = .makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        (settings.minimumTLSVersion, settings.applicationProtocols) = (.tlsv12, ["http/1.1"])
        return settings
    }
}
