import Ports
import Reports
import SwarmCore
import SwarmModel
import SwarmNode

struct DeviceSettings: FeatureSettings {
    var directories: [String] = ["/etc/cdi", "/var/run/cdi"]
}

extension DaemonConfiguration {
    var devices: DeviceSettings {
        get { features[] }
        set { features[] = newValue }
    }
}

/// The setting and the checks of CDI devices. The runtime reads their files, and applies them.
struct DeviceFeature: DaemonFeature {
    nonisolated static var settings: [DaemonSetting] {
        [
            DaemonSetting(
                "cdi-spec-dir", .value("PATH"), "Directory of CDI files; can be repeated, and empty turns CDI off",
                default: DeviceSettings().directories.joined(separator: ",")
            ) {
                guard $1.commaSeparated.allSatisfy({ $0.hasPrefix("/") }) else { throw $1.invalid("an absolute path") }
                $1.add($1.commaSeparated, to: &$0.devices.directories)
            }
        ]
    }

    private let context: NodeContext

    init(_ node: NodeParts) { context = node.context }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        await context.runtime.refreshDevices()
        let inventory: DeviceInventory = context.runtime.deviceInventory
        let own: [String: Int64] = Resources(genericResources: context.facts.genericResources).genericCounts
        var findings: [Finding] = inventory.problems.map {
            .problem(.runtime, $0, remedy: "Correct the CDI file, or generate it again with the vendor's tool.")
        }
        for (kind, units) in Dictionary(grouping: inventory.devices.units, by: \.kind).sorted(by: { $0.key < $1.key }) {
            guard own[kind] != nil else {
                findings.append(.ok(.runtime, "CDI devices of the kind \(kind): \(units.count)"))
                continue
            }
            findings.append(
                .note(
                    .runtime, "services get no CDI devices of the kind \(kind), which is also a generic resource",
                    remedy: "Remove \(kind) from --node-generic-resource."))
        }
        return findings
    }
}
