import CNIOBoringSSL
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl tunnel add`. Only the machine's file goes to standard output.
struct TunnelAdd {
    private typealias KeyPair = (privateKey: [UInt8], publicKey: [UInt8])

    static let command = Command(
        "add", "Let a machine join networks, and print its file for wg-quick", usage: "[OPTIONS] NAME",
        arguments: .exactly(1),
        flags: [
            Flag("endpoint", .list(), "Address or name at which the machine reaches a node (default: three nodes)"),
            Flag("image", .string, "Use this image instead of building one"),
            Flag("network", .list("network"), "Overlay network that the machine joins"),
            Flag("no-dns", .bool, "Leave the machine's DNS settings as they are"),
            Flag("port", .uint16, "UDP port to publish (default: a free one from 30000 on)"),
            Flag("public-key", .string, "The machine's public key, if it has made its own pair"),
            Flag("quiet", short: "q", .bool, "Suppress progress output"),
            Flag("subnet", .string, "Subnet for the tunnel's two ends (default: a /30 of 198.19.0.0/16)"),
        ] + ServiceFlags.create.filter { TunnelPlan.serviceFlags.contains($0.name) || $0.name == "with-registry-auth" }
    ) { invocation in
        var aside: Invocation = invocation
        aside.console = Console(output: 2, errors: 2)
        defer { aside.console.flush() }
        invocation.console.surviveLostOutput()
        try await TunnelAdd(invocation: aside).run(printingTo: invocation.console)
    }

    let invocation: Invocation

    private var client: EngineClient { invocation.client }
    private var name: String { invocation.arguments[0] }

    private func run(printingTo output: Console) async throws {
        let givenKey: String? = try invocation.flag("public-key").map(TunnelPlan.publicKey)
        try await TunnelVerbs.requireAdmin(client)
        let plan: TunnelPlan = try await makePlan()
        let machine: KeyPair = Self.makeKeyPair()
        let swarm: KeyPair = Self.makeKeyPair()
        let machineKey: String = givenKey ?? Base64.string(machine.publicKey)
        // A bad flag is refused before the build.
        _ = try plan.spec(image: TunnelImage.name, machineKey: machineKey, secretID: "")
        let (image, platforms): (String, [Platform]?) = try await findImage()
        var secret: SecretSpec = SecretSpec(
            name: TunnelPlan.secretName(name), labels: [TunnelPlan.label: plan.subnet.description])
        secret.data = Base64.string(Base64.encode(swarm.privateKey))
        let secretID: String = try await client.create("/secrets/create", body: secret).id
        var serviceID: String?
        do {
            var spec: ServiceSpec = try plan.spec(image: image, machineKey: machineKey, secretID: secretID)
            spec.taskTemplate.placement?.platforms = platforms
            let auth: String? = invocation.isOn("with-registry-auth") ? RegistryLogin.header(for: image) : nil
            let created: CreatedObject = try await client.createService(spec, registryAuth: auth)
            serviceID = created.id
            for warning in created.warnings { invocation.console.complain(warning) }
            let port: UInt32 = try await awaitPort(of: created.id)
            let file: String = plan.file(
                privateKey: givenKey == nil ? Base64.string(machine.privateKey) : nil,
                swarmKey: Base64.string(swarm.publicKey), port: port)
            output.write(file)
            output.flush()
            guard !output.hasLostOutput else { throw CommandFailure("cannot write the file to standard output") }
            advise(plan, port: port)
        } catch {
            let outcome: String = await undo(service: serviceID, secret: secretID)
            throw CommandFailure(FleetWait.text(of: error) + "\n" + outcome)
        }
    }

    /// With the library inside NIOSSL, because users mount `swarmctl` into images that have no libcrypto.
    private static func makeKeyPair() -> KeyPair {
        var pair: KeyPair = ([UInt8](repeating: 0, count: 32), [UInt8](repeating: 0, count: 32))
        unsafe X25519_keypair(&pair.publicKey, &pair.privateKey)
        return pair
    }

    private func undo(service: String?, secret: String) async -> String {
        do {
            if let service { try await client.removeService(service) }
            try await client.remove("secret", secret)
            return "The tunnel was not added."
        } catch {
            return "Remove what is left of the tunnel with `swarmctl tunnel rm \(name)`."
        }
    }

    private func makePlan() async throws -> TunnelPlan {
        let services: [Service] = try await client.services()
        guard !services.contains(where: { $0.spec.name.lowercased() == name.lowercased() }) else {
            throw CommandFailure("a tunnel or another service is already named \(name)")
        }
        guard try await TunnelVerbs.secret(of: name, client) == nil else {
            throw CommandFailure("the key of an earlier tunnel is left: run `swarmctl tunnel rm \(name)` first")
        }
        var networks: [NetworkSummary] = []
        for network in invocation.list("network") where !network.isEmpty {
            networks.append(try await client.network(network))
        }
        for service in services {
            let shared = service.spec.attachments.filter { networks.map(\.id).contains($0.target ?? "") }
            guard shared.flatMap({ $0.aliases ?? [] }).contains(where: { $0.lowercased() == name.lowercased() }) else {
                continue
            }
            throw CommandFailure("service \(service.spec.name) answers to \(name) on that network: choose another name")
        }
        var taken: [IPv4Subnet] = try await client.networks().flatMap { TunnelPlan.subnets(of: $0) }
        taken += services.compactMap { IPv4Subnet($0.spec.labels?[TunnelPlan.label] ?? "") }
        let nodes: [Node] = try await client.nodes()
        return try TunnelPlan(name: name, flags: invocation.flags, networks: networks, nodes: nodes, taken: taken)
    }

    private func findImage() async throws -> (String, [Platform]?) {
        if let image = invocation.flag("image") { return (image, nil) }
        let built: ImageUpdate.Target = try await TunnelImage.build(invocation, pullsBase: false)
        return (built.image, built.platforms)
    }

    private func awaitPort(of id: String) async throws -> UInt32 {
        try await ServiceWait.run(id, name: name, invocation)
        guard let port = TunnelVerbs.port(of: try await client.service(id)) else {
            throw CommandFailure("service \(name) has no published port")
        }
        return port
    }

    private func advise(_ plan: TunnelPlan, port: UInt32) {
        let console: Console = invocation.console
        console.complain("The machine must reach UDP port \(port) of \(plan.endpoints.joined(separator: ", ")).")
        console.complain("Put the file into /etc/wireguard there, as NAME.conf, and run `wg-quick up NAME`.")
        if invocation.flag("public-key") != nil {
            console.complain("Put its private key into the file, in place of \(TunnelPlan.missingKey).")
        }
        if plan.setsDNS, plan.networks.allSatisfy({ $0.isInternal == true }) {
            console.complain(
                "Warning: on internal networks the machine resolves only the swarm's names while the tunnel is up. "
                    + "To keep its own DNS, delete the file's DNS line.")
        }
    }
}
