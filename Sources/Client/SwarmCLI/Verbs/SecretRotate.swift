import Compose
import FoundationEssentials
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl secret rotate`. The leader does the work, so an interruption ends only the wait.
struct SecretRotate {
    static let command = Command(
        "rotate", "Replace a secret's value and update the services that use it", usage: "[OPTIONS] SECRET file|-",
        arguments: .exactly(2),
        flags: [
            Flag("detach", short: "d", .bool, "Exit without waiting for the services to converge"),
            Flag("quiet", short: "q", .bool, "Suppress progress output"),
        ]
    ) { invocation in
        try await SecretRotate(invocation: invocation).run()
    }

    let invocation: Invocation

    private var name: String { invocation.arguments[0] }
    private var client: EngineClient { invocation.client }

    private func run() async throws {
        let data: String = try value(from: invocation.arguments[1])
        let path: String = "/swarmd/secrets/" + (try await secret().id)
        do throws(SwarmError) {
            try await client.post(path + "/rotate", body: SecretSpec(data: data))
        } catch {
            guard error.code == .notFound || error.code == .unimplemented else { throw error }
            _ = try await secret()
            throw CommandFailure("cannot rotate secret \(name): this daemon does not support it. Connect to swarmd.")
        }
        invocation.console.print(name)
        guard !invocation.isOn("detach") else { return }
        var problems: [String]
        do {
            problems = try await wait(forUsersAt: path + "/users")
        } catch let error as SwarmError {
            problems = [error.description]
        }
        guard !problems.isEmpty else { return }
        problems.insert("secret \(name) has its new value, but the rotation is not finished:", at: 0)
        problems.append(
            "Repeat the command to continue, or rotate again with another value. An update or rollback that was "
                + "paused before needs `swarmctl service update SERVICE`.")
        throw CommandFailure(problems.joined(separator: "\n"), status: Interrupt.happened ? StackStatus.interrupted : 1)
    }

    private func value(from path: String) throws -> String {
        let bytes: [UInt8] = try TextFile.bytes(path)
        guard (1..<SecretSpec.maximumDataBytes).contains(bytes.count) else {
            throw CommandFailure(
                "cannot rotate secret \(name): the new value "
                    + (bytes.isEmpty ? "is empty" : "must be smaller than \(SecretSpec.maximumDataBytes) bytes"))
        }
        TextFile.check(secret: bytes, from: path, invocation.console)
        return Data(bytes).base64EncodedString()
    }

    /// A stack's first version may have been removed. A prefix of an ID is not enough to overwrite a value.
    private func secret() async throws -> Secret {
        let all: [Secret] = try await client.secrets()
        if let exact = all.first(where: { $0.id == name || $0.spec.name == name }) { return exact }
        let versions: [Secret] = all.filter { $0.spec.labels?[StackLabel.versionOf] == name }
        // Any stack can set that label, but only on names of its own.
        guard let version = versions.first(where: { $0.spec.name.hasPrefix(name + ".") }) else {
            throw CommandFailure("secret \(name) not found. `swarmctl secret ls` lists the names.")
        }
        return version
    }

    /// Returns what is not finished.
    private func wait(forUsersAt path: String) async throws -> [String] {
        var problems: [String] = []
        for user in try await client.get(path, as: [SecretUser].self) {
            do {
                try await wait(for: try await client.service(user.id), hasOutdatedTasks: !user.outdatedTasks.isEmpty)
            } catch let failure as CommandFailure {
                problems.append("\(user.name): \(failure.message)")
            }
            if Interrupt.happened { return problems + ["the wait was interrupted"] }
        }
        for user in try await client.get(path, as: [SecretUser].self) {
            if !user.outdatedTasks.isEmpty {
                problems.append("\(user.name): the old value is still in \(WarningSummary.list(user.outdatedTasks))")
            }
            if !user.stoppingTasks.isEmpty {
                invocation.console.complain(
                    "Warning: still stopping, with the old value: \(WarningSummary.list(user.stoppingTasks))")
            }
        }
        return problems
    }

    private func wait(for service: Service, hasOutdatedTasks: Bool) async throws {
        let (name, isQuiet): (String, Bool) = (service.spec.name, invocation.isOn("quiet"))
        guard !service.spec.isJob else {
            if !isQuiet { invocation.console.print("Job \(name) gets the new value at its next run.") }
            return
        }
        if service.updateStatus?.describesCanary == true {
            guard hasOutdatedTasks else { return }
            throw CommandFailure(
                "its tasks are replaced when its canary ends. To end it now, run `swarmctl service promote --all "
                    + "\(name)` or `swarmctl service rollback \(name)`.")
        }
        // All services update at once, so the leader may have finished and monitored this one meanwhile.
        guard hasOutdatedTasks || service.updateStatus?.hasSucceeded != true else { return }
        if !isQuiet { invocation.console.print("Updating service \(name)") }
        try await ServiceWait.run(
            service.id, name: name, invocation, isRollback: service.updateStatus?.isRollback == true)
    }
}
