import Glibc
import LibCrypto
import Logging
import Overlay
import Reports
import SwarmCore

/// One of a node's two WireGuard devices, in the kernel or in `wireguard-go`. Its calls block.
final class DeviceSlot {
    let name: String
    /// Nil while no device is known to exist.
    private(set) var implementation: WireGuardImplementation?
    private let configuration: WireGuardMesh.Configuration
    private let userspace: UserspaceWireGuard
    private let logger: Logger

    init(_ slot: Int, _ configuration: WireGuardMesh.Configuration, logger: Logger) {
        // Daemons that share /run also share wireguard-go's socket directory, so the name depends on the run directory.
        // It has no digits, which would make it look like an uplink's.
        let hash = SHA256()
        hash.update(Array(configuration.runDirectory.utf8))
        let letters = hash.finish().prefix(7).map { UInt8(ascii: "a") + $0 % 26 }
        name = "swm-wg" + String(decoding: letters, as: UTF8.self) + (slot == 0 ? "-a" : "-b")
        userspace = UserspaceWireGuard(device: name, logFile: configuration.logFile)
        (self.configuration, self.logger) = (configuration, logger)
    }

    /// Creates, adopts or repairs the device, and returns its state afterwards.
    func reconcile(
        _ desired: DesiredDevice, address: IPv4Address, in underlay: EncryptedUnderlay
    ) throws(SwarmError) -> ObservedDevice {
        let found: ObservedDevice
        if let existing = adopt(in: underlay) {
            found = existing
            try underlay.configure(name, address: address)
        } else {
            if implementation != nil {
                logger.warning("a WireGuard device is missing; recreating it", metadata: ["device": "\(name)"])
            }
            found = try create(port: desired.port, address: address, in: underlay)
        }
        let change = desired.change(from: found)
        guard !change.isEmpty else { return found }
        do throws(SwarmError) {
            if implementation == .kernel {
                try KernelWireGuard(name, in: underlay).apply(change)
            } else {
                try userspace.apply(change)
            }
        } catch {
            guard error.code == .conflict else { throw error }
            remove(from: underlay)
            throw Self.portInUse(desired.port)
        }
        return try read(in: underlay)
    }

    func remove(from underlay: EncryptedUnderlay?) {
        userspace.stop()
        try? underlay?.removeDevice(name)
        implementation = nil
    }

    /// Nil if the device is missing or not listening, or its process does not answer.
    private func adopt(in underlay: EncryptedUnderlay) -> ObservedDevice? {
        guard underlay.hasDevice(name) else { return nil }
        let process = implementation == .kernel ? nil : userspace.process
        if implementation == nil {
            let found: WireGuardImplementation = process == nil ? .kernel : .userspace
            guard configuration.implementation ?? found == found else { return nil }
            implementation = found
            log("WireGuard device adopted")
        }
        if process != nil { userspace.trimLog() }
        guard let found = try? read(in: underlay) else { return nil }
        // A device that was set down still reports its port.
        return found.port != 0 && EncryptedUnderlay.isPortFree(found.port) ? nil : found
    }

    private func read(in underlay: EncryptedUnderlay) throws(SwarmError) -> ObservedDevice {
        implementation == .kernel ? try KernelWireGuard(name, in: underlay).read() : try userspace.read()
    }

    private func create(
        port: UInt16, address: IPv4Address, in underlay: EncryptedUnderlay
    ) throws(SwarmError) -> ObservedDevice {
        remove(from: underlay)
        guard EncryptedUnderlay.isPortFree(port) else { throw Self.portInUse(port) }
        do throws(SwarmError) {
            if configuration.implementation != .userspace, (try? underlay.createKernelDevice(name)) != nil {
                implementation = .kernel
                try underlay.configure(name, address: address)
            } else {
                guard let program = configuration.userspaceProgram else { throw configuration.missingImplementation }
                try userspace.start(program)
                implementation = .userspace
                try underlay.moveIn(name)
                try underlay.configure(name, address: address)
                try userspace.waitUntilListening()
            }
            log("WireGuard device created")
            return try read(in: underlay)
        } catch {
            remove(from: underlay)
            throw error
        }
    }

    private func log(_ message: Logger.Message) {
        var metadata: Logger.Metadata = ["device": "\(name)", "implementation": "\(implementation?.rawValue ?? "")"]
        if implementation == .userspace, let process = userspace.process { metadata["process.id"] = "\(process)" }
        logger.info(message, metadata: metadata)
    }

    private static func portInUse(_ port: UInt16) -> SwarmError {
        SwarmError(
            .conflict,
            "another program uses port \(port)/udp, which WireGuard needs. Stop it, or start swarmd on this node with "
                + "another --wireguard-port")
    }
}

extension WireGuardMesh.Configuration {
    /// Nil unless `wireguard-go` may and can be used.
    var userspaceProgram: String? {
        guard implementation != .kernel, unsafe access("/dev/net/tun", F_OK) == 0 else { return nil }
        return EncryptedUnderlay.userspaceProgram
    }

    var missingImplementation: SwarmError {
        let text =
            if implementation == .kernel {
                "the kernel has no WireGuard. Install its wireguard module, or start swarmd without --wireguard kernel"
            } else if EncryptedUnderlay.userspaceProgram != nil {
                "wireguard-go needs /dev/net/tun, which is missing. Run `modprobe tun`, or pass the device to this "
                    + "node's container"
            } else if implementation == .userspace {
                "wireguard-go is not installed. Run `apt-get install wireguard-go`"
            } else {
                "the kernel has no WireGuard and wireguard-go is not installed. Run `apt-get install wireguard-go`"
            }
        return SwarmError(.failedPrecondition, text)
    }
}
