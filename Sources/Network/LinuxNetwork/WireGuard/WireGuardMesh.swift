import ClusterSecurity
import FoundationEssentials
import Glibc
import HostSystem
import LibCrypto
package import Logging
package import Overlay
package import Reports
package import SwarmCore

/// Makes this node's WireGuard devices and their routes match its ``MeshState``.
///
/// The state, with the private keys, is kept in a file in the run directory that only root can read. A restarted daemon
/// continues from it and adopts the devices. After a reboot, the daemon passes in its own copy.
package actor WireGuardMesh {
    package struct Configuration: Sendable {
        /// The run directory of `KernelNetwork`.
        package var runDirectory: String
        /// The devices use this port and the next one.
        package var firstPort: UInt16
        /// Nil prefers the kernel's.
        package var implementation: WireGuardImplementation?

        package init(runDirectory: String, firstPort: UInt16, implementation: WireGuardImplementation?) {
            (self.runDirectory, self.firstPort, self.implementation) = (runDirectory, firstPort, implementation)
        }

        package var ports: [UInt16] { [firstPort, firstPort + 1] }
        package var namespace: String { EncryptedUnderlay.path(in: runDirectory) }
        var stateFile: String { runDirectory + "/wireguard.json" }
        var logFile: String { runDirectory + "/wireguard-go.log" }

        /// Whether an earlier daemon may have left devices.
        package var hasState: Bool { unsafe access(stateFile, F_OK) == 0 || access(namespace, F_OK) == 0 }
    }

    /// The result of one pass.
    package struct Snapshot: Sendable {
        package var report: KeyReport
        package var sessions: [PeerSession]
        /// Whether any device works.
        package var isWorking: Bool
        /// The peers that were dropped because they are not members.
        package var droppedPeers: [String]
        /// The encoded state with the private keys, as it was last saved.
        package var state: [UInt8]?
    }

    /// Starting a process and reading a device block.
    private nonisolated let thread = BlockingThread()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    private let configuration: Configuration
    private let logger: Logger
    private let slots: [DeviceSlot]
    private var underlay: EncryptedUnderlay?
    private var state: MeshState?
    private var saved: (state: MeshState, bytes: [UInt8])?
    private var loggedError: String?

    package init(_ configuration: Configuration, logger: Logger) {
        (self.configuration, self.logger) = (configuration, logger)
        slots = [0, 1].map { DeviceSlot($0, configuration, logger: logger) }
        state = Self.decode(FileManager.default.contents(atPath: configuration.stateFile), configuration)
    }

    /// Continues from an earlier ``Snapshot/state``, unless the run directory had one.
    package func restore(_ bytes: [UInt8]) { state = state ?? Self.decode(Data(bytes), configuration) }

    private static func decode(_ data: Data?, _ configuration: Configuration) -> MeshState? {
        let stored: MeshState? = data.flatMap { try? JSONDecoder().decode(MeshState.self, from: $0) }
        // Other nodes know a key together with its port, so another port takes a new key.
        return stored?.firstPort == configuration.firstPort ? stored : nil
    }

    /// One pass over the devices. `own` has the node's addresses, or is nil if they are not known. Returns nil if the
    /// node has no state and no address to start one with.
    package func reconcile(
        own: NodeKeys?, update: KeyUpdate?, isMember: @Sendable (String) -> Bool, now: @Sendable () -> Instant
    ) -> Snapshot? {
        if state == nil, let address = own?.address, let key = makeKey() {
            state = MeshState(address: address, firstPort: configuration.firstPort, key: key)
        }
        guard var mesh = state else { return nil }
        if let own { (mesh.address, mesh.publicAddress) = (own.address, own.publicAddress) }
        if let update, let key = makeKey() { mesh.merge(update, freshKey: key) }
        let dropped = mesh.keepPeers(where: isMember)
        var devices: [Int: ObservedDevice] = [:]
        var failure: SwarmError?
        do throws(SwarmError) {
            let underlay = try openUnderlay()
            let desired = mesh.devices(at: now())
            for device in desired {
                do throws(SwarmError) {
                    devices[device.slot] = try slots[device.slot].reconcile(device, address: mesh.address, in: underlay)
                } catch { failure = failure ?? error }
            }
            for (number, slot) in slots.enumerated() where !desired.contains(where: { $0.slot == number }) {
                if slot.implementation != nil || underlay.hasDevice(slot.name) { slot.remove(from: underlay) }
            }
            mesh.advance(devices, at: now())
            try underlay.setRoutes(mesh.routes.mapValues { slots[$0].name })
        } catch { failure = failure ?? error }
        state = mesh
        do throws(SwarmError) { try save(mesh) } catch { failure = failure ?? error }
        if let failure, failure.description != loggedError {
            logger.error("WireGuard setup failed; retrying", metadata: ["error": "\(failure)"])
        }
        loggedError = failure?.description
        return Snapshot(
            report: mesh.report(implementation: slots.compactMap(\.implementation).first, error: loggedError),
            sessions: mesh.sessions(devices), isWorking: !devices.isEmpty, droppedPeers: dropped, state: saved?.bytes)
    }

    /// Ends the processes, and removes the devices, the namespace and the keys.
    package func remove() {
        if underlay == nil, configuration.hasState { underlay = try? EncryptedUnderlay(path: configuration.namespace) }
        for slot in slots { slot.remove(from: underlay) }
        EncryptedUnderlay.remove(path: configuration.namespace)
        for path in [configuration.stateFile, configuration.logFile] { unsafe unlink(path) }
        (underlay, state, saved, loggedError) = (nil, nil, nil, nil)
    }

    /// The ports of devices that do not exist now, and could not be created because another program holds them.
    package func takenPorts() -> [UInt16] {
        zip(slots, configuration.ports).filter { $0.implementation == nil && !EncryptedUnderlay.isPortFree($1) }.map(
            \.1)
    }

    /// Why this node could not create a device; nil if it has an implementation. Blocks.
    package static func missingImplementation(_ configuration: Configuration) -> String? {
        let isAvailable =
            configuration.userspaceProgram != nil
            || configuration.implementation != .userspace && EncryptedUnderlay.hasKernelSupport
        return isAvailable ? nil : configuration.missingImplementation.description
    }

    private func openUnderlay() throws(SwarmError) -> EncryptedUnderlay {
        if let underlay, underlay.isMounted { return underlay }
        // Devices in a namespace that was unmounted still hold their ports.
        if let underlay { for slot in slots { slot.remove(from: underlay) } }
        underlay = nil
        let opened = try EncryptedUnderlay(path: configuration.namespace)
        underlay = opened
        return opened
    }

    private func makeKey() -> WireGuardKeyPair? {
        do throws(CryptoError) {
            let pair = try X25519.generate()
            guard let secret = WireGuardPrivateKey(bytes: pair.privateKey),
                let key = WireGuardKey(bytes: pair.publicKey)
            else { throw .malformed("a key does not have 32 bytes") }
            return WireGuardKeyPair(privateKey: secret, publicKey: key)
        } catch {
            logger.error("failed to generate a WireGuard key", metadata: ["error": "\(error)"])
            return nil
        }
    }

    private func save(_ mesh: MeshState) throws(SwarmError) {
        guard mesh != saved?.state else { return }
        guard let content = try? JSONEncoder().encode(mesh) else {
            throw SwarmError(.internal, "failed to encode \(configuration.stateFile)")
        }
        try ProtectedFile.replace(configuration.stateFile, with: Array(content))
        saved = (mesh, Array(content))
    }
}
