import Glibc
import SwarmCore

/// Switches forwarding on links of the host, and remembers across restarts which ones swarmd has switched on.
///
/// Everything here runs in the host's network namespace.
struct LinkForwarding: Sendable {
    /// Holds one empty directory for each of those links. A reboot clears it, like the settings themselves.
    let directory: String
    var family: String = "ipv4"
    var setting: String = "forwarding"

    /// Nil for a link without the setting.
    func isOn(_ link: String) -> Bool? { Sysctl.read(path(link)).map { $0 == 1 } }

    func isOurs(_ link: String) -> Bool { unsafe access("\(directory)/\(link)", F_OK) == 0 }

    func set(_ link: String, isOn: Bool) throws(SwarmError) {
        let marker: String = "\(directory)/\(link)"
        for path in isOn ? [directory, marker] : [] {
            guard unsafe mkdir(path, 0o700) == 0 || errno == EEXIST else { throw systemError("create \(path)") }
        }
        try Sysctl.writePath(path(link), isOn ? "1" : "0", isRequired: false)
        if !isOn { disown(link) }
    }

    /// The directory goes with its last marker.
    func disown(_ link: String) { for path in ["\(directory)/\(link)", directory] { _ = unsafe rmdir(path) } }

    private func path(_ link: String) -> String { "net/\(family)/conf/\(link)/\(setting)" }
}
