import HostSystem
import LinuxNetwork
import Logging
import NIOPosix
import Ports
import Reports
import SwarmCore
import SwarmModel

/// Makes published ports follow the host's firewall, and tells the managers which ports it closes.
@NodeLoop
final class FirewallFeature: DaemonFeature {
    private struct Reading {
        var mirror = FirewallMirror()
        var errors: Set<String> = []
        var hasVolatileSets = false
        var duration = Duration.zero
    }

    private static let holdInterval: Duration = .seconds(2)
    /// A reload is a series of changes, and the states between them are not meant to last.
    private static let (quietTime, maximumWaits): (Duration, Int) = (.milliseconds(200), 15)
    /// How long a firewall must be gone, or unreadable, before its last rules are given up.
    private static let (reloadTime, maximumRetries): (Duration, Int) = (.seconds(2), 3)
    /// For what changes without a notification.
    private static let pollInterval: Duration = .seconds(10)

    private let announcer: NodeAnnouncer
    private let hold: FirewallHold
    private let logger: Logger
    /// Nil on a node without a real kernel.
    private var kernel: KernelNetwork?
    private var reading = Reading()
    private var isHeld = false

    init(_ node: NodeParts) {
        (announcer, logger) = (node.announcer, node.context.logger)
        hold = FirewallHold(dataDirectory: node.context.configuration.dataDirectory)
    }

    /// The rules must be there before a port opens, and the node's first description must have the held ports.
    func start(on host: DaemonHost) async {
        (kernel, isHeld) = (host.kernel, hold.isHeld)
        reading = await Self.read() ?? reading
        await publish(host.api)
    }

    func run(_ api: NodeAPI) async {
        guard let kernel else { return }
        async let holding: Void = followHold(api)
        var poll: Task<Void, any Error>?
        defer { poll?.cancel() }
        func schedulePoll() {
            poll?.cancel()
            guard reading.hasVolatileSets || !reading.errors.isEmpty else { return }
            let interval = reading.hasVolatileSets ? Self.pollInterval : Self.pollInterval * 6
            poll = Task {
                try await Task.sleep(for: interval)
                kernel.mirrorEvents.continuation.yield()
            }
        }
        schedulePoll()
        for await _ in kernel.mirrorEvents.stream {
            reading = await readSettled(kernel)
            await publish(api)
            schedulePoll()
            // A large block list that changes all the time must not keep a core busy.
            try? await Task.sleep(for: reading.duration * 4)
        }
        await holding
    }

    private func readSettled(_ kernel: KernelNetwork) async -> Reading {
        var (waits, retries, isGone) = (0, 0, false)
        while !Task.isCancelled {
            let changes = await kernel.mirrorChanges
            try? await Task.sleep(for: Self.quietTime)
            waits += 1
            let mayWait = waits < Self.maximumWaits
            if mayWait, await kernel.mirrorChanges != changes { continue }
            guard let new = await Self.read() else { break }
            if mayWait, await kernel.mirrorChanges != changes { continue }
            if !new.errors.isSubset(of: reading.errors), retries < Self.maximumRetries {
                retries += 1
            } else if new.mirror.stages.count < reading.mirror.stages.count, !isGone {
                isGone = true
            } else {
                return new
            }
            try? await Task.sleep(for: Self.reloadTime)
        }
        return reading
    }

    private static func read() async -> Reading? {
        try? await NIOThreadPool.singleton.runIfActive {
            let (start, host) = (ContinuousClock.now, HostInspector.inspectFirewalls())
            return Reading(
                mirror: FirewallMirror(host), errors: Set(host.firewallErrors),
                hasVolatileSets: (host.firewalls + host.ipv6Firewalls).contains(where: \.hasVolatileSets),
                duration: .now - start)
        }
    }

    private func followHold(_ api: NodeAPI) async {
        while isHeld, await api.node.context.clock.tick(every: Self.holdInterval) {
            if await FeatureLevels.level(api.view) == .newest {
                isHeld = false
                logger.info("published ports now follow the host's firewall, as the swarm has feature level 18")
                do throws(SwarmError) { try hold.release() } catch {
                    logger.warning("cannot record that the firewall applies", metadata: ["error": "\(error)"])
                }
            }
            await publish(api)
        }
    }

    private func publish(_ api: NodeAPI) async {
        await kernel?.setMirror(isHeld ? reading.mirror.withoutRefusals : reading.mirror)
        let containers = isHeld && !reading.mirror.stages.isEmpty ? await containerPorts(api) : []
        var summary = FirewallSummary()
        summary.isHeld = isHeld
        summary.restrictions = reading.mirror.restrictions.filter { isHeld ? $0.extent != .unsure : $0.isClosing }
        summary.containerPorts = containers.filter { port in summary.restrictions.contains { $0.covers(port) } }
        announcer.firewall = summary.restrictions.isEmpty ? nil : summary
        announcer.announce()
    }

    private func containerPorts(_ api: NodeAPI) async -> [RulePorts] {
        let containers = (try? await api.node.context.runtime.containers()) ?? []
        let ports: [RulePorts] = containers.flatMap { $0.request?.standalone?.ports ?? [] }.compactMap { binding in
            let number = binding.assignedPort ?? binding.hostPort
            guard number != 0, IPSubnet(binding.openAddress).map({ [$0].areAllLoopback }) != true else { return nil }
            return RulePorts(number, transport: binding.transport)
        }
        return Set(ports).sorted { ($0.range.lowerBound, $0.transport) < ($1.range.lowerBound, $1.transport) }
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        guard let kernel else { return [] }
        let ports = await kernel.portAddresses.filter { !$0.addresses.areAllLoopback }.map(\.port)
        let findings = reading.mirror.findings(about: ports, isHeld: isHeld)
        guard let failure = await kernel.mirrorFailure else { return findings }
        return [
            .problem(
                .firewall, "published ports do not follow the host's firewall: \(failure)",
                remedy: "restrict them with --publish-from or --publish-address, and report this fault")
        ]
    }
}
