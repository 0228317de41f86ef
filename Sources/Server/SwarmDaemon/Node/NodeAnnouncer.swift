import ClusterSecurity
import ContainerdRuntime
import Dispatching
import LibCrypto
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Tells the managers this node's description and address: after each start, and whenever they change.
@NodeLoop
final class NodeAnnouncer {
    private static let runtimeInterval: Duration = .seconds(2)

    private struct Content: Equatable {
        var address: String
        /// Of the node's certificate.
        var serial: [UInt8]
        var trust: TrustBundle
        var volumePlugins: [String]
        var isRuntimeResponsive: Bool
        var runtimeFault: String?
        var devices: [OfferedDevice]
        var pressures: [NodePressure: String]
        var publishAddresses: [String: Bool]?
        var heldUserChains: [String]
        var firewall: FirewallSummary?
    }

    var pressures: [NodePressure: String] = [:]
    var publishAddresses: [String: Bool]?
    var heldUserChains: [String] = []
    var firewall: FirewallSummary?
    private let context: NodeContext
    private let driver: NodeDriver
    private var volumePlugins: [String] = []
    private var isRuntimeResponsive = true
    private var runtimeFault: String?
    private var announced: Content?
    private var isAnnouncing = false

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    func reset() { (announced, isAnnouncing) = (nil, false) }

    /// Does nothing if the managers are up to date. It retries after a failure.
    func announce() {
        guard let session = driver.session, driver.sessionID != nil, !isAnnouncing else { return }
        let identity = session.identity
        let content = Content(
            address: session.record.advertiseAddress,
            serial: identity.certificate.serial, trust: identity.trust, volumePlugins: volumePlugins,
            isRuntimeResponsive: isRuntimeResponsive, runtimeFault: runtimeFault,
            devices: context.runtime.deviceInventory.devices, pressures: pressures, publishAddresses: publishAddresses,
            heldUserChains: heldUserChains, firewall: firewall)
        guard content != announced else { return }
        isAnnouncing = true
        var description = context.facts.description(identity.issuerInfo, volumePlugins: volumePlugins)
        if !isRuntimeResponsive || runtimeFault != nil { description.markRuntimeUnresponsive(fault: runtimeFault) }
        for (kind, text) in pressures { description[kind] = text }
        description.offer(content.devices)
        description.publishAddresses = publishAddresses
        description.heldUserChains = heldUserChains
        description.firewall = firewall
        description.unenforcedLimits = context.facts.unenforcedLimits
        let announcement = NodeAnnouncement(description: description, address: content.address)
        Task {
            let isSent = (try? await send(announcement, of: identity.principal.nodeID)) != nil
            if !isSent, session === driver.session { await ManagerClient(driver: driver).waitToRetry() }
            guard session === driver.session else { return }
            isAnnouncing = false
            // After a failure it is unknown what the managers have.
            announced = isSent ? content : nil
            if !isSent { announce() }
        }
    }

    /// Keeps the scheduler informed of volume plugins, devices and containerd's state, until the task is cancelled.
    func followRuntime() async {
        repeat {
            volumePlugins = await context.runtime.volumePlugins()
            isRuntimeResponsive = await context.runtime.isResponsive()
            runtimeFault = await context.runtime.condition(afterTrial: false).fault
            await context.runtime.refreshDevices()
            announce()
        } while await context.clock.tick(every: Self.runtimeInterval)
    }

    private func send(_ announcement: NodeAnnouncement, of nodeID: ObjectID) async throws(SwarmError) {
        guard !driver.isManager else { return try await driver.register(NodeJoin(nodeID, announcement)) }
        try await ManagerClient(driver: driver).call(ClusterCall.announce, announcement)
    }
}

extension NodeJoin {
    /// For a node that is already registered, which keeps its role.
    init(_ nodeID: ObjectID, _ announcement: NodeAnnouncement) {
        self.init(
            nodeID: nodeID, role: "worker", description: announcement.description,
            address: HostAndPort.host(of: announcement.address))
    }
}

extension NodeDriver {
    /// Adds a node to the store, or updates its description and address.
    func register(_ node: NodeJoin, as caller: Principal = .daemon) async throws(SwarmError) {
        _ = try await write(needsManager: true) {
            .request(ticket: $0, .joinSwarm(node), freshTokens: nil, principal: caller)
        }
    }
}
