import FoundationEssentials
package import SwarmCore
import SwarmModel

/// A client of one plugin, in Docker's volume plugin protocol.
///
/// A refusal by the plugin is `.failedPrecondition`. Other codes mean that the plugin did not answer.
package struct VolumePlugin: Sendable {
    package struct Volume: Sendable, Decodable {
        package var name: String?
        package var mountpoint: String?
        package var createdAt: String?

        private enum CodingKeys: String, CodingKey {
            case name = "name"
            case mountpoint = "mountpoint"
            case createdAt = "createdat"
        }
    }

    package let name: String
    package let address: PluginAddress
    private let transport: any PluginTransport

    /// Docker's limit for calls that may attach or format a disk.
    private static let changeTimeout = Duration.seconds(120)
    private static let queryTimeout = Duration.seconds(10)

    package init(name: String, address: PluginAddress, transport: any PluginTransport) {
        (self.name, self.address, self.transport) = (name, address, transport)
    }

    /// The handshake. Returns the scope of the plugin's volumes, or nil if it is another kind of plugin.
    package func activate() async throws(SwarmError) -> String? {
        let handshake = try await call("Plugin.Activate", Request(), Self.queryTimeout)
        guard handshake.implements?.contains("VolumeDriver") == true else { return nil }
        // Plugins need not implement this call.
        let answer = try? await call("VolumeDriver.Capabilities", Request(), Self.queryTimeout)
        return answer?.capabilities?.scope?.lowercased() == "global" ? "global" : "local"
    }

    package func list() async throws(SwarmError) -> [Volume] {
        try await call("VolumeDriver.List", Request(), Self.queryTimeout).volumes?.compactMap(\.self) ?? []
    }

    /// Returns nil if the plugin does not have the volume. The protocol does not tell that apart from other refusals.
    package func get(_ volume: String) async throws(SwarmError) -> Volume? {
        do {
            return try await call("VolumeDriver.Get", Request(name: volume), Self.queryTimeout).volume
        } catch  where error.code == .failedPrecondition {
            return nil
        }
    }

    package func create(_ volume: String, options: [String: String]) async throws(SwarmError) {
        _ = try await call("VolumeDriver.Create", Request(name: volume, options: options), Self.changeTimeout)
    }

    package func remove(_ volume: String) async throws(SwarmError) {
        _ = try await call("VolumeDriver.Remove", Request(name: volume), Self.changeTimeout)
    }

    /// Returns the path on the host.
    package func mount(_ volume: String, id: String) async throws(SwarmError) -> String {
        let path = try await call("VolumeDriver.Mount", Request(name: volume, id: id), Self.changeTimeout).mountpoint
        guard let path, path.hasPrefix("/") else {
            throw SwarmError(.internal, "volume plugin \(name) returned no absolute path for volume \(volume)")
        }
        return path
    }

    package func unmount(_ volume: String, id: String) async throws(SwarmError) {
        _ = try await call("VolumeDriver.Unmount", Request(name: volume, id: id), Self.changeTimeout)
    }

    private func call(_ method: String, _ request: Request, _ timeout: Duration) async throws(SwarmError) -> Response {
        let subject = "volume plugin \(name): \(method)" + (request.name.map { " \($0)" } ?? "")
        let answer: (status: Int, body: [UInt8])
        do {
            let body = Array((try? JSONEncoder().encode(request)) ?? Data())
            answer = try await transport.post(method, body: body, to: address, timeout: timeout)
        } catch {
            throw SwarmError(error.code, "\(subject): no response; check that the plugin runs", cause: error.message)
        }
        let decoder = JSONDecoder()
        // Go matches field names without regard to case, and plugins rely on that.
        decoder.keyDecodingStrategy = .custom { LowercaseKey(stringValue: $0.last?.stringValue ?? "") }
        // Go encodes a nil answer as null.
        let isEmpty = answer.body.allSatisfy { $0 <= 0x20 }
        let response: Response? =
            isEmpty ? Response() : try? decoder.decode(Response?.self, from: Data(answer.body)) ?? Response()
        if let response, answer.status == 200, response.err?.isEmpty != false { return response }
        var reason = response?.err ?? String(decoding: answer.body.prefix(1024), as: UTF8.self)
        if reason.isEmpty { reason = "status \(answer.status)" }
        let credentials = (request.options ?? [:]).filter { Redaction.namesCredential($0.key) }
        reason = Redaction.text(reason, without: Array(credentials.values))
        throw SwarmError(.failedPrecondition, "\(subject): \(reason.prefix(1024))")
    }
}

private struct Request: Encodable {
    var name: String?
    var options: [String: String]?
    var id: String?

    private enum CodingKeys: String, CodingKey {
        case name = "Name"
        case options = "Opts"
        case id = "ID"
    }
}

private struct Response: Decodable {
    struct Capabilities: Decodable {
        var scope: String?
    }

    var err: String?
    var implements: [String]?
    var capabilities: Capabilities?
    var mountpoint: String?
    var volume: VolumePlugin.Volume?
    var volumes: [VolumePlugin.Volume?]?
}

private struct LowercaseKey: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue.lowercased() }
    init?(intValue: Int) { nil }
}
