import ContainerdRuntime
import Diagnostics
import HostSystem
import LibCrypto
import LogDrivers
import Monitoring
import NIOSSL
import SwarmCore
import SwarmModel

/// The certificates in the files that this node's settings, plugins and tasks name, as they are in use. It blocks.
struct ExpiringFiles {
    let configuration: DaemonConfiguration
    let tasks: [SwarmTask]
    let now: Timestamp

    var expiries: [Expiry] { listeners + registries + connections }

    private var listeners: [Expiry] {
        var all: [Expiry] = []
        if let files = APIListeners(configuration).files {
            all += read(.serverCertificate, "the API's certificate", files.certificate, key: files.key)
            all += read(.clientCA, "the clients' CA certificate", files.authority)
        }
        if configuration.dashboard.address != nil,
            case .files(let certificate, let key) = configuration.dashboard.security(api: configuration.tls)
        {
            all += read(.serverCertificate, "the dashboard's certificate", certificate, key: key)
        }
        return all
    }

    private var registries: [Expiry] {
        TrustStore().files.flatMap { path, key in
            read(.registryFile, key == nil ? "the CA certificate" : "the client certificate", path, key: key)
        }
    }

    private var connections: [Expiry] {
        var all: [Expiry] = []
        func add(_ server: String, _ authority: String?, _ certificate: String? = nil, _ key: String? = nil) {
            all += read(.connectionFile, "the CA certificate for \(server)", authority)
            if key != nil {
                all += read(.connectionFile, "the client certificate for \(server)", certificate, key: key)
            }
        }
        let traces: TraceSettings = configuration.traces
        if traces.url != nil { add("the trace collector", traces.caFile, traces.certificateFile, traces.keyFile) }
        if configuration.prometheus.endpoint != nil { add("Prometheus", configuration.prometheus.caFile) }
        let plugins = PluginDirectories()
        for name in plugins.names() {
            guard let files = try? plugins.address(of: name)?.tls else { continue }
            add("plugin \(name)", files.skipsVerification == true ? nil : files.authority, files.certificate, files.key)
        }
        var seen: Set<[String?]> = []
        for task in tasks where task.desiredState <= .complete {
            guard let driver = task.spec.logDriver ?? task.defaultLogDriver,
                let kind = LogDriver(name: driver.name ?? ""),
                let files = try? Collector(driver: kind, options: driver.options ?? [:])?.tls,
                seen.insert([files.authority, files.certificate, files.key]).inserted
            else { continue }
            add("syslog", files.skipsVerification ? nil : files.authority, files.certificate, files.key)
        }
        return all
    }

    /// With a key the file is a chain, and otherwise a set of CAs. One that was never usable fails where it is used.
    private func read(_ kind: Expiry.Kind, _ subject: String, _ path: String?, key: String? = nil) -> [Expiry] {
        guard let path, let contents = try? TLSFileCache.shared.read(path, key: key, opensPipes: false) else {
            return []
        }
        let terms: [Expiry.Term] = contents.certificates.compactMap { try? X509Certificate(der: $0.toDERBytes()).term }
        var all: [Expiry] =
            key == nil
            ? Expiry.bundle(kind, path, "\(subject) in \(path)", terms, at: now)
            : Expiry.chain(kind, path, "\(subject) in \(path)", terms).map { [$0] } ?? []
        if let failure = contents.failure, !all.isEmpty { (all[0].cause, all[0].isFailing) = (failure, true) }
        return all
    }
}
