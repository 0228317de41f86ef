import SwarmCore

/// The labels with which a service asks to be scraped. Other tools know them too, so a bad one only warns.
package struct ScrapeLabels: Sendable, Equatable {
    package static let port: String = "prometheus.io/port"
    package static let path: String = "prometheus.io/path"
    package static let requirement: String =
        "\(port) must be one port, \(path) a path without spaces that begins with /, and prometheus.io/scheme http"

    /// Nil if the labels do not meet the ``requirement``.
    package let page: HTTPProbeTarget?

    /// Nil if the service does not ask.
    package init?(_ labels: [String: String]?) {
        guard let labels else { return nil }
        let choice: String? = labels["prometheus.io/scrape"]
        guard choice == "true" || choice != "false" && labels[Self.port] != nil else { return nil }
        let (port, path): (UInt16, String) = (UInt16(labels[Self.port] ?? "") ?? 0, labels[Self.path] ?? "/metrics")
        let isPlain: Bool = labels["prometheus.io/scheme", default: "http"] == "http"
        page = isPlain && path.hasPrefix("/") ? HTTPProbeTarget("\(port)\(path)") : nil
    }

    /// Why a service cannot have its `api.scrape-port`.
    static func problems(ofScraper spec: ServiceSpec) -> [String] {
        let (options, label): (ServiceOptions, String) = (spec.options, ServiceOptionTable.prefix + "api.scrape-port")
        guard options.apiScrapePort != nil else { return [] }
        guard let role = options.apiRole, role >= .viewer else { return ["\(label) needs a role: set api.role=viewer"] }
        let isShared: Bool = spec.attachments.contains { $0.target == "host" || $0.target == "none" }
        guard isShared || options.sidecarOf != nil else { return [] }
        return ["\(label) cannot be used in a sidecar, or on the networks host and none. Use an overlay network"]
    }
}
