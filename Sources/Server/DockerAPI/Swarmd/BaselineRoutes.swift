import EngineHTTP
import LibCrypto
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes through which the Terraform module detects drift.
struct BaselineRoutes: Sendable {
    let node: any ControlPlane

    func add(to router: inout Router) {
        // Without a provider, a remote state is the only thing that Terraform can fetch while it plans.
        router.on(.GET, "/swarmd/stacks/{name}/terraform-state", access: .viewer, stacks: .filtered) { request in
            let mark: String? = try await baseline(request).mark()
            // A new mark must differ from every earlier one, also if the stack was removed in between.
            let value: String = mark ?? Hexadecimal.encode(SecureRandom.bytes(16))
            let outputs: JSONValue = [
                "mark": ["type": "string", "value": .string(value)],
                "drifted": ["type": "bool", "value": .bool(mark == nil)],
            ]
            let state: JSONValue = [
                "version": 4, "terraform_version": "1.4.0", "serial": 1, "lineage": "swarmd", "outputs": outputs,
                "resources": [],
            ]
            return try EngineRoutes.json(state)
        }
        router.on(.POST, "/swarmd/stacks/{name}/baseline", access: .deployer, stacks: .filtered) { request in
            let revision: Config = try await baseline(request).revision(marked: request.value("mark") ?? "")
            _ = try await node.submit(
                .updateConfig(id: revision.id, version: revision.version.index, revision.spec), as: request.principal)
            return Response(.noContent)
        }
    }

    private func baseline(_ request: Request) async throws -> StackBaseline {
        let stack: String = request.capture("name")
        try request.requireOwnership(of: [StackLabel.namespace: stack], to: "use the baseline of stack \(stack)")
        return StackBaseline(of: stack, in: try await node.read())
    }
}
