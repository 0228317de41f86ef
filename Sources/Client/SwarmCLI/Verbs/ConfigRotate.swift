import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl config rotate`.
enum ConfigRotate {
    static let command: Command = Command(
        "rotate", "Create a config's next version and update the services that use it",
        usage: "[OPTIONS] CONFIG file|-", arguments: .exactly(2), flags: SecretRotate.command.flags
    ) { invocation in
        try await run(invocation, data: Base64.string(TextFile.bytes(invocation.arguments[1])))
    }

    static func run(_ invocation: Invocation, data: String) async throws {
        let (client, console) = (invocation.client, invocation.console)
        let old: Config = try await client.get("/configs/" + invocation.arguments[0])
        let state = StackState(configs: try await client.configs(), services: try await client.services())
        let rotation: ConfigRotation = try ConfigRotation(of: old, to: data, in: state)
        let name: String = rotation.version.name
        var id: ObjectID = state.configs.first { $0.spec.name == name }?.id ?? ""
        if id.isEmpty { id = try await client.create("/configs/create", body: rotation.version).id }
        console.print(name)
        guard id != old.id else { return }
        var (problems, updated): ([String], [Service]) = ([], [])
        for user in rotation.users {
            do {
                let warnings: [String] = try await ServiceUpdater.update(
                    user, to: rotation.spec(of: user, using: id), query: ["registryAuthFrom": "spec"], using: client)
                for warning in warnings { console.complain(warning) }
                updated.append(user)
            } catch { problems.append("\(user.spec.name): \(error.description)") }
        }
        for stack in Set(updated.compactMap { $0.spec.labels?[StackLabel.namespace] }).sorted() {
            console.complain("Warning: change the files of stack \(stack) too, or its next deployment undoes this")
        }
        for user in updated where !invocation.isOn("detach") && !user.spec.isJob {
            if let problem = try await wait(for: user, invocation) {
                problems.append("\(user.spec.name): \(problem)")
            }
        }
        guard !problems.isEmpty else { return }
        throw CommandFailure(
            (["config \(name) exists, but not every service runs with it:"] + problems).joined(separator: "\n"))
    }

    /// Returns what is not finished.
    private static func wait(for user: Service, _ invocation: Invocation) async throws -> String? {
        if !invocation.isOn("quiet") { invocation.console.print("Updating service \(user.spec.name)") }
        let problem: String? = try await Wait.problem {
            try await ServiceWait.run(user.id, name: user.spec.name, from: user, invocation)
        }
        guard problem == nil else { return problem }
        let now: Service = try await invocation.client.service(user.id)
        return now.updateStatus?.describesCanary == true ? "its canary has not ended" : nil
    }
}
