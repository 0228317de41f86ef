import FoundationEssentials
import HostSystem
import RegistryClient
import Reports
import Store
import SwarmCore
import SwarmModel

/// Notes the servers that this node calls without TLS, or without checking their certificates.
struct TLSExceptions: Sendable {
    /// The part of an identity provider that says where it is.
    private struct Provider: ResourcePayload {
        static let kind: String = "identity-provider"
        let issuer: String

        enum CodingKeys: String, CodingKey { case issuer = "Issuer" }

        func validate() {}
    }

    let configuration: DaemonConfiguration
    /// The names of the node's images.
    let images: [String]
    let tasks: [SwarmTask]
    /// Nil on a worker.
    let store: ObjectStore?

    var findings: [Finding] {
        let specs: [TaskSpec] = tasks.filter { $0.desiredState <= .complete }.map(\.spec)
        let services: [TaskSpec] = store?.services.sorted.map(\.spec.taskTemplate) ?? []
        let domains: Set<String> = Set(
            Set(images + (specs + services).compactMap(\.containerSpec?.image)).compactMap {
                ImageReference($0)?.domain
            })
        var notes: [String] = configuration.insecureRegistries.map {
            "the registry \($0) needs no TLS or checked certificate, by --insecure-registry"
        }
        notes += domains.filter { RegistryAddress($0)?.isLoopback == true }.map {
            "the registry \($0) is on loopback, so it needs no TLS or checked certificate"
        }
        notes += configuration.registries.mirrors.flatMap { Self.notes("mirror", $0.url, exemptsLoopback: true) }
        notes += Self.notes("webhook's receiver", configuration.webhook.url)
        for policy in store?.resources(ofKind: ImagePolicy.kind) ?? [] {
            notes += Self.notes("scanner", try? StoredImagePolicy(policy).policy.scanner?.url, exemptsLoopback: true)
        }
        for provider in store?.resources(ofKind: Provider.kind) ?? [] {
            notes += Self.notes("identity provider", try? provider.spec.payload(as: Provider.self).issuer)
        }
        return Set(notes).sorted().map {
            .note(.daemon, $0, remedy: "none, if you trust everyone who can take that address or read its traffic")
        }
    }

    private static func notes(_ server: String, _ url: String?, exemptsLoopback: Bool = false) -> [String] {
        // The rest of a URL may hold a token.
        guard let url, let origin = WebhookSettings.origin(of: url), let host = URL(string: url)?.host() else {
            return []
        }
        let isLoopback: Bool = host == "::1" || RegistryAddress(host)?.isLoopback == true
        let subject: String = "the \(server) \(origin)" + (isLoopback ? " on loopback" : "")
        if origin.hasPrefix("http:") { return ["\(subject) is called without TLS"] }
        return exemptsLoopback && isLoopback ? ["the certificate of \(subject) is not checked"] : []
    }
}
