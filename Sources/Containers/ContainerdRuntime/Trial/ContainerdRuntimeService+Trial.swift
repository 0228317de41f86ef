import ContainerdAPI
import FoundationEssentials
import GRPCCore
import HostSystem
import Ports
package import Reports
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Runs ``TrialProgram`` in a container. Only one such trial may run at a time.
extension ContainerdRuntimeService {
    /// Less than the program's lifetime.
    private static let reportTimeout: Duration = .seconds(20)

    private var trialContainer: TrialContainer {
        TrialContainer(id: "doctor", client: programs.trialClient, configuration: configuration)
    }

    /// `namespace` is the network in which `service` names the container and `port` is published.
    /// `address` is the node's, if it has one besides loopback.
    package func runTrial(
        namespace: String, resolvConf: String, service: String, port: UInt16, address: IPv4Address?
    ) async -> TrialOutcome {
        await removeTrial()
        let outcome: TrialOutcome
        do throws(SwarmError) {
            let arguments = [service, String(port)] + (address.map { [$0.description] } ?? [])
            if let obstacle = try await startTrial(arguments, namespace: namespace, resolvConf: resolvConf) {
                outcome = obstacle
            } else {
                outcome = await awaitCalls(port: port, address: address)
            }
        } catch {
            outcome = error.isUnanswered ? .inconclusive(error.description) : .noContainer(error.description)
        }
        await removeTrial()
        return outcome
    }

    /// A daemon that was killed may have left one.
    package func removeTrial() async {
        await trialContainer.remove()
        await TrialLayers(client: programs.trialClient).remove()
        hasGarbage = true
    }

    /// Returns nil once the program runs.
    private func startTrial(
        _ arguments: [String], namespace: String, resolvConf: String
    ) async throws(SwarmError) -> TrialOutcome? {
        let container = trialContainer
        let layers = try await TrialLayers(client: container.client).make()
        // The next daemon unmounts whatever is left there.
        let tree = configuration.runDirectory + "/trees/" + container.id
        try Directory.make(tree)
        let failure = try await BlockingWork.run { TrialLayers.failure(of: layers, at: tree) }
        unmountTree(tree)
        if let failure { return .noWritableLayer(failure) }
        guard let (mounts, environment) = TrialProgram.surroundings else {
            return .inconclusive("swarmd's own file is gone")
        }
        var spec = ContainerSpec(image: "", args: [TrialProgram.path] + arguments)
        (spec.env, spec.capabilityDrop) = (environment, ["ALL"])
        // If memory runs out, the kernel kills it before any task.
        spec.oomScoreAdj = 1000
        var specification = try container.specification(
            spec, network: .namespace(path: namespace), hasAppArmor: AppArmorLoader.isAvailable)
        let resolver = container.directory + "/resolv.conf"
        try Directory.make(container.directory)
        try InPlaceFile.write(resolvConf, to: resolver, syncs: false)
        specification.mounts +=
            mounts + [.init(destination: "/etc/resolv.conf", type: "bind", source: resolver, options: ["rbind"])]
        try await appArmor.prepare(specification.process.apparmorProfile)
        await programs.settle()
        let runtime =
            if let usual = await programs.defaultRuntime { usual } else {
                try configuration.runtime(named: NodeRuntimes.runc, crun: await programs.crun, hasReadOnlyMount: true)
            }
        try await container.create(specification, with: runtime, rootfs: layers, output: trialOutput)
        _ = try await container.client.startProcess(container.id)
        return nil
    }

    private var trialOutput: String { trialContainer.directory + "/output" }

    private func awaitCalls(port: UInt16, address: IPv4Address?) async -> TrialOutcome {
        guard await awaitLine({ $0 == TrialProgram.readyLine ? true : nil }) != nil else { return silence }
        async let loopback = TrialProgram.failure(calling: IPv4Address(127 << 24 | 1), port: port)
        async let own = TrialProgram.failure(calling: address, port: port)
        let reported = await awaitLine { try? JSONDecoder().decode(TrialCalls.self, from: Data($0.utf8)) }
        let failures = await [own, loopback]
        guard var calls = reported else { return silence }
        calls.fromNode = failures.compactMap(\.self).first
        return .ran(calls)
    }

    private var silence: TrialOutcome { .inconclusive("its program printed only \(JSONString.quoted(trialText))") }
    private var trialText: String { String(SystemFile.text(trialOutput).prefix(1000)) }

    /// Returns nil if the program ends or takes too long before it prints a line that `read` accepts.
    private func awaitLine<Value>(_ read: (Substring) -> Value?) async -> Value? {
        let (container, deadline) = (trialContainer, ContinuousClock.now + Self.reportTimeout)
        while .now < deadline {
            if let value = trialText.split(separator: "\n").compactMap(read).first { return value }
            do throws(SwarmError) {
                try await Self.awaitTurn()
                _ = try await container.client.waitingProcess(of: container.id)
            } catch { break }
        }
        return nil
    }
}
