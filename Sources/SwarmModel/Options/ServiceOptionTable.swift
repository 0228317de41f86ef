/// Every `com.swarmd.*` option of a service. Each property is one row.
///
/// Validation, `swarmctl`'s flags and completion, `x-swarmd` and the reference page come from these rows. Code reads a
/// value by its property's name: `spec.options.restartMaxDelay`.
package struct ServiceOptionTable: Sendable {
    package let restartMaxDelay = ServiceOption(
        "restart.max-delay", .durationOrOff(maximum: .seconds(24 * 3600)), default: nil, since: .extensions,
        help: "Double the restart delay after each short run, up to this limit")

    package let containerPrivileged = ServiceOption(
        "container.privileged", .bool, default: false, since: .extensions, replacesTasks: true,
        help: "Give the containers all capabilities and all devices of their node")

    package let containerDevices = ServiceOption(
        "container.devices", .devices, default: [], since: .extensions, replacesTasks: true,
        help: "Add devices of the node to the containers")

    package let containerShmSize = ServiceOption(
        "container.shm-size", .bytes, default: 64 << 20, since: .extensions, replacesTasks: true,
        help: "Size of /dev/shm")
}

extension ServiceOptionTable {
    package static let prefix = "com.swarmd."

    static let shared = ServiceOptionTable()

    /// The rows in the order of their declaration.
    package static let rows = Mirror(reflecting: shared).children.compactMap {
        ($0.value as? any OptionDeclaration)?.row
    }

    package static func row(label: String) -> OptionRow? { rowsByLabel[label] }

    private static let rowsByLabel = Dictionary(rows.map { ($0.label, $0) }) { first, _ in first }
}
