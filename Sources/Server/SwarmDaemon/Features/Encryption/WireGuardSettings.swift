import LinuxNetwork
import Overlay
import Reports
import SwarmCore

/// The daemon's settings for encrypted networks.
struct WireGuardSettings: FeatureSettings {
    private static let intervalMin: Duration = .seconds(10)
    private static let standard = WireGuardSettings()

    /// Next to the gossip port, and away from 51820, which a VPN on the same host is likely to have.
    var port: UInt16 = 7947
    /// Nil prefers the kernel's.
    var implementation: WireGuardImplementation?
    var keyInterval: Duration = .seconds(12 * 3600)

    static let rows: [DaemonSetting] = [
        DaemonSetting(
            "wireguard", .value("NAME"), "WireGuard for encrypted networks: kernel, userspace (wireguard-go) or auto",
            default: "auto"
        ) {
            let implementation = WireGuardImplementation(rawValue: $1.text)
            guard implementation != nil || $1.text == "auto" else { throw $1.invalid("kernel, userspace or auto") }
            $0.wireGuard.implementation = implementation
        },
        DaemonSetting(
            "wireguard-port", .value("PORT"), "Encrypted networks use this UDP port and the next one",
            default: "\(standard.port)"
        ) {
            guard let port = UInt16($1.text), port > 0, port < .max else { throw $1.invalid("a port from 1 to 65534") }
            $0.wireGuard.port = port
        },
        DaemonSetting(
            "wireguard-key-interval", .value("DURATION"),
            "Time between rotations of WireGuard keys, while this node leads",
            default: GoDuration.format(standard.keyInterval.wholeNanoseconds)
        ) {
            $0.wireGuard.keyInterval = try $1.duration()
            guard $0.wireGuard.keyInterval >= intervalMin else { throw $1.invalid("at least 10s") }
        },
    ]

    /// `runDirectory` is that of the kernel's networks.
    func mesh(in runDirectory: String) -> WireGuardMesh.Configuration {
        WireGuardMesh.Configuration(runDirectory: runDirectory, firstPort: port, implementation: implementation)
    }
}

extension DaemonConfiguration {
    var wireGuard: WireGuardSettings {
        get { features[] }
        set { features[] = newValue }
    }
}
