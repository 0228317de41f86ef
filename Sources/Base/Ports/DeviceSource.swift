package import SwarmModel

/// What a node's CDI files describe.
package struct DeviceInventory: Sendable, Equatable {
    package var directories: [String] = []
    /// Those that a container can get.
    package var devices: [OfferedDevice] = []
    /// What is wrong with a file or a device, and what follows from it.
    package var problems: [String] = []

    package init() {}
}

package protocol DeviceSource: Sendable {
    /// Complete from the start: a node that described itself without its devices would lose their tasks.
    var deviceInventory: DeviceInventory { get }
    /// Reads what has changed.
    func refreshDevices() async
}

extension DeviceSource {
    package var deviceInventory: DeviceInventory { DeviceInventory() }
    package func refreshDevices() async {}
}
