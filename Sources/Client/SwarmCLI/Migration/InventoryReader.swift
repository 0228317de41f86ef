import FoundationEssentials
import SwarmClient
import SwarmCore

/// Reads a swarm's objects. This is the only code of a migration that talks to the source, and it sends only GET.
enum InventoryReader {
    static let fileBytesMax = 256 << 20

    /// Requests go one after the other, so that ssh connects and prompts only once.
    static func read(_ client: EngineClient) async throws(SwarmError) -> JSONValue {
        let info = try await client.json("/info")
        guard info["Swarm"]?["ControlAvailable"]?.isTrue == true else {
            throw SwarmError(
                .failedPrecondition,
                "the daemon at \(client.host) is not a swarm manager. Both ends of a migration must be managers")
        }
        var members = [JSONMember("Format", .integer(SwarmInventory.format))]
        // The join tokens stay out of the saved file.
        members.append(JSONMember("Swarm", try await client.json("/swarm").setting("JoinTokens", to: .object([]))))
        // Services come first: whatever they refer to cannot be removed before it is read.
        let services = try await client.json("/services").elements
        members.append(JSONMember("Services", .array(services)))
        for key in ["Nodes", "Configs", "Secrets"] {
            members.append(JSONMember(key, .array(try await client.json("/" + key.lowercased()).elements)))
        }
        var running = Query()
        running.append(filters: [(key: "desired-state", value: "running")])
        members.append(JSONMember("Tasks", .array(try await client.json("/tasks", running).elements)))
        members.append(JSONMember("Networks", .array(try await networks(of: services, client))))
        members.append(JSONMember("LogDrivers", info["Plugins"]?["Log"] ?? .array([])))
        members.append(JSONMember("Volumes", try await client.json("/volumes")["Volumes"] ?? .array([])))
        let standalone = try await client.json("/containers/json").elements
            .filter { $0["Labels"]?["com.docker.swarm.task.id"] == nil }
            .compactMap { $0["Names"]?.elements.first?.text }
        members.append(JSONMember("StandaloneContainers", .array(standalone.map { .string(String($0.dropFirst())) })))
        return .object(members)
    }

    static func read(file path: String) throws(SwarmError) -> JSONValue {
        let size = (try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? UInt ?? 0
        guard size <= fileBytesMax else { throw SwarmError(.invalidArgument, "it is larger than 256 MiB") }
        guard let data = FileManager.default.contents(atPath: path) else {
            throw SwarmError(.permissionDenied, "it cannot be read")
        }
        guard let document = try? JSONValue(parsing: UserText(Array(data), name: path)) else {
            throw SwarmError(.invalidArgument, "it is not a complete file from `swarmctl migrate --save`")
        }
        return document
    }

    /// In a service, Docker refers to `host` and `bridge` by IDs that its list of networks does not show.
    private static func networks(of services: [JSONValue], _ client: EngineClient) async throws(SwarmError)
        -> [JSONValue]
    {
        var networks = try await client.json("/networks").elements
        let attachments = services.flatMap {
            ($0["Spec"]?["TaskTemplate"]?["Networks"]?.elements ?? []) + ($0["Spec"]?["Networks"]?.elements ?? [])
        }
        let listed = networks.flatMap { [$0["Id"]?.text, $0["Name"]?.text] }.compactMap { $0 }
        for id in Set(attachments.compactMap { $0["Target"]?.text }).subtracting(listed).sorted() {
            do {
                networks.append(try await client.json("/networks/" + id).setting("Id", to: .string(id)))
            } catch {
                // The plan reports the service whose network is missing.
                guard error.code == .notFound else { throw error }
            }
        }
        return networks
    }
}
