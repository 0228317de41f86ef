import Admission
import BuildPlanning
import EngineHTTP
import FoundationEssentials
import HostSystem
import ImageBuilding
import NameService
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Gives one build its base images, its network and its client.
struct NodeBuild: BuildNode {
    let api: NodeAPI
    let permit: BuildPermit
    let stack: String?
    let owner: PoolOwner
    /// Nil for the default bridge.
    let networkID: String?
    /// Nil on a node that is no manager.
    let requirements: ImageRequirements?
    /// Nil for a caller without a stack limit.
    let ownership: ImageOwnership?
    let logins: RegistryLoginTable
    /// Nil if the client wants no progress.
    let writer: BodyWriter?

    var forbidsHostPaths: Bool { permit.forbidsHostPaths }
    var forbidsHostNetwork: Bool { permit.forbidsHostNetwork }

    static func message(_ text: String) -> String { "{\"stream\":\(JSONString.quoted(text))}\r\n" }

    func report(_ text: String) async throws { try await writer?.write(Self.message(text)) }

    func baseImage(_ name: String, pulls: Bool) async throws -> String {
        // Before any registry is called.
        if let requirements, !requirements.isEmpty { try requirements.checkReference(name) }
        let isPresent = (try? await api.images.image(name)) != nil
        if pulls || !isPresent {
            try await report("Pulling \(name)\n")
            do {
                let steps = PullOwner.local.withValue(owner) {
                    api.images.pull(name, registryAuth: logins.header(for: name))
                }
                for try await step in steps where step.current == nil {
                    try await report((step.id.map { $0 + ": " } ?? "") + step.status + "\n")
                }
            } catch let error as SwarmError {
                throw SwarmError(error.code, "cannot pull the base image \(name)", cause: error.description)
            }
        }
        let labels = stack.map { [StackLabel.namespace: $0] } ?? [:]
        let request = ContainerRequest(id: "", name: "", image: name, spec: ContainerSpec(), labels: labels)
        return try await api.admit(request).image
    }

    func rule(forImage reference: String) -> ImageRule? { ownership?.rule(for: [reference]) }

    func openNetwork(id: String, isConnected: Bool) async throws(SwarmError) -> (namespace: String, resolvConf: String)
    {
        try await api.node.standalone.openSandbox(
            id, on: isConnected ? networkID ?? "bridge" : nil, stack: stack, egress: permit.egressList)
        let search = api.node.context.ports.network.hostResolver().search
        return (
            api.facts.namespaceDirectory + "/" + id, DNSConfig().resolverFile(isOnOverlay: true, searchDomains: search)
        )
    }

    func closeNetwork(id: String) async { await api.node.standalone.closeSandbox(id) }
}

/// The client's registry logins, from the header `X-Registry-Config`.
struct RegistryLoginTable: Sendable {
    private struct Login: Codable, Sendable {
        var username: String?
        var password: String?
        var auth: String?
        var identitytoken: String?
        var registrytoken: String?
    }

    private var logins: [String: Login] = [:]

    /// As in Docker, a header that cannot be read counts as empty.
    init(header: String?) {
        var text = (header ?? "").replacing("-", with: "+").replacing("_", with: "/")
        text += String(repeating: "=", count: -text.utf8.count & 3)
        let all = Data(base64Encoded: text).flatMap { try? JSONDecoder().decode([String: Login].self, from: $0) }
        for (server, login) in all ?? [:] {
            let host = URLParts(server).authority
            logins[host == "index.docker.io" ? ImageReference.defaultDomain : String(host)] = login
        }
    }

    /// The `X-Registry-Auth` header for an image's registry.
    func header(for image: String) -> String? {
        guard let domain = ImageReference(image)?.domain, let login = logins[domain] else { return nil }
        return try? JSONEncoder().encode(login).base64EncodedString().replacing("+", with: "-").replacing(
            "/", with: "_")
    }
}
