import CDI
package import Ports
import SwarmCore

/// Gives containers their CDI devices.
extension ContainerdRuntimeService {
    package nonisolated var deviceInventory: DeviceInventory { deviceRegistry.inventory }

    package func refreshDevices() async {
        // Reading reports its problems in the inventory, and never throws.
        try? await BlockingWork.run { [deviceRegistry] in deviceRegistry.refresh() }
    }

    /// Nil if the container asks for no devices. Throws if it cannot have all of them.
    func deviceEdits(for host: HostSettings) async throws(SwarmError) -> ContainerEdits? {
        guard let claims = host.deviceClaims else { return nil }
        await refreshDevices()
        return try deviceRegistry.catalog.edits(for: claims, reserved: host.reservedDevices)
    }

    /// Before each start of a standalone container: a reboot can renumber devices, and an upgrade renames libraries.
    func renewDevices(of record: ContainerRecord) async throws(SwarmError) {
        guard let baseline = record.deviceBaseline, let host = record.standalone?.host,
            let edits = try await deviceEdits(for: host)
        else { return }
        let process: OCISpecification.Process = try await changeSpecification(of: record.id) {
            specification throws(SwarmError) in
            specification.restore(baseline, environment: record.environment)
            try specification.apply(edits)
        }.process
        try changeRecord(of: record.id) { $0.process = process }
    }
}
