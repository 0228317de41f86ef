import Glibc
import SwarmCore

/// Switches IPv4 forwarding on links of the host, and remembers across restarts which ones swarmd has switched on.
///
/// Everything here runs in the host's network namespace.
struct LinkForwarding: Sendable {
    /// Holds one empty directory for each of those links. A reboot clears it, like the settings themselves.
    let directory: String

    /// Nil for a link without IPv4.
    func isOn(_ link: String) -> Bool? { Sysctl.read(Self.setting(link)).map { $0 == 1 } }

    func isOurs(_ link: String) -> Bool { unsafe access("\(directory)/\(link)", F_OK) == 0 }

    func set(_ link: String, isOn: Bool) throws(SwarmError) {
        let marker: String = "\(directory)/\(link)"
        for path in isOn ? [directory, marker] : [] {
            guard unsafe mkdir(path, 0o700) == 0 || errno == EEXIST else { throw systemError("create \(path)") }
        }
        try Sysctl.writePath(Self.setting(link), isOn ? "1" : "0", isRequired: false)
        guard !isOn else { return }
        // The directory goes with its last marker.
        for path in [marker, directory] { _ = unsafe rmdir(path) }
    }

    private static func setting(_ link: String) -> String { "net/ipv4/conf/\(link)/forwarding" }
}
