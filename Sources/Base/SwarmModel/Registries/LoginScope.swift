import SwarmCore

/// Ties a registry login, as `X-Registry-Auth` carries it, to the one registry that may see it.
package enum LoginScope {
    private static let field: String = "serveraddress"
    private static let hubNames: Set<String> = [
        "index.docker.io", "registry-1.docker.io", "registry.hub.docker.com", "hub.docker.com",
    ]

    /// The server that the login names, if any.
    package static func server(of header: String) -> String? {
        members(of: header).last { $0.key.lowercased() == field }?.value.text.flatMap { $0.isEmpty ? nil : host($0) }
    }

    /// Either may be `HOST[:PORT]` or a URL.
    package static func isSameRegistry(_ first: String, _ second: String) -> Bool { host(first) == host(second) }

    /// Makes a login that names no server one for the registry of the spec's image.
    package static func bind(_ header: String?, to spec: ServiceSpec?) -> String? {
        guard let header, server(of: header) == nil, let registry = registry(of: spec) else { return header }
        let others: [JSONMember] = members(of: header).filter { $0.key.lowercased() != field }
        guard others.contains(where: { $0.value.text?.isEmpty == false }) else { return header }
        return Base64.urlString(Array(JSONValue.object(others + [JSONMember(field, .string(registry))]).compact.utf8))
    }

    /// Nil if the login is for another registry than that of the spec's image.
    package static func login(_ header: String?, for spec: ServiceSpec) -> String? {
        guard let server = header.flatMap(server), let registry = registry(of: spec) else { return header }
        return isSameRegistry(server, registry) ? header : nil
    }

    private static func registry(of spec: ServiceSpec?) -> String? {
        spec.map { ImageReference($0.taskTemplate.containerSpec?.image ?? "")?.domain ?? ImageReference.defaultDomain }
    }

    private static func members(of header: String) -> [JSONMember] {
        Base64.decode(lenient: header).flatMap { try? JSONValue(parsing: $0) }?.members ?? []
    }

    private static func host(_ server: String) -> String {
        var host: String = URLParts(server).authority.lowercased()
        for port in [":443", ":80"] where host.hasSuffix(port) { host.removeLast(port.count) }
        return hubNames.contains(host) ? ImageReference.defaultDomain : host
    }
}
