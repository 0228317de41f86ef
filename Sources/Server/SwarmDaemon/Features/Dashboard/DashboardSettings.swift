import Dashboard
import SwarmCore

/// Where and how the dashboard is served.
struct DashboardSettings: FeatureSettings {
    /// Where the key of the TLS listener comes from.
    enum Security: Equatable {
        case plain
        case selfSigned
        case files(certificate: String, key: String)
    }

    /// Nil serves no dashboard. Its scheme means nothing: see ``security(api:)``.
    var address: SiteOrigin?
    var url: SiteOrigin?
    var certificate: String?
    var key: String?

    static let rows: [DaemonSetting] = [
        DaemonSetting(
            "dashboard-addr", .value("ADDRESS:PORT"),
            "Serve the dashboard on this address, with TLS unless it is loopback"
        ) {
            $0.dashboard.address = nil
            guard !$1.text.isEmpty else { return }
            guard case .tcp(let host, let port)? = try? APIAddress("tcp://" + $1.text) else {
                throw $1.invalid("ADDRESS:PORT, such as 127.0.0.1:9000")
            }
            $0.dashboard.address = SiteOrigin(usesTLS: false, host: host, port: port)
        },
        DaemonSetting(
            "dashboard-url", .value("URL"), "Where users reach the dashboard, if by a DNS name or through a proxy"
        ) {
            $0.dashboard.url = SiteOrigin($1.text)
            guard $1.text.isEmpty || $0.dashboard.url.map({ $0.usesTLS || $0.isLoopback }) == true else {
                throw $1.invalid("https://NAME or https://NAME:PORT, without a path")
            }
        },
        DaemonSetting(
            "dashboard-tlscert", .value("FILE"), "The dashboard's TLS certificate, instead of --tlscert or its own"
        ) { $0.dashboard.certificate = $1.nonEmpty },
        DaemonSetting("dashboard-tlskey", .value("FILE"), "The key of --dashboard-tlscert") {
            $0.dashboard.key = $1.nonEmpty
        },
    ]

    func validate() throws(SwarmError) {
        guard (certificate == nil) == (key == nil) else {
            throw SwarmError(.invalidArgument, "--dashboard-tlscert and --dashboard-tlskey must be given together")
        }
    }

    /// Tokens never cross a network in clear text: only a loopback address is served without TLS.
    func security(api: APISecurity) -> Security {
        if let certificate, let key { return .files(certificate: certificate, key: key) }
        if address?.isLoopback == true { return .plain }
        return api.certificate.isEmpty || api.key.isEmpty
            ? .selfSigned : .files(certificate: api.certificate, key: api.key)
    }

    /// The address for a link. `nodeAddress` replaces one that stands for all of the machine's addresses.
    func origin(api: APISecurity, nodeAddress: String) -> SiteOrigin? {
        guard let address else { return nil }
        let host = address.isUnspecified ? nodeAddress : address.host
        return url ?? SiteOrigin(usesTLS: security(api: api) != .plain, host: host, port: address.port)
    }
}

extension DaemonConfiguration {
    var dashboard: DashboardSettings {
        get { features[] }
        set { features[] = newValue }
    }
}
