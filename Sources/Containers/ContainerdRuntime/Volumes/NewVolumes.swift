import Glibc
import SwarmCore

/// The anonymous volumes of a container that has no record yet, so that they go with an interrupted creation.
///
/// Each is an empty folder in the container's directory. The journal keeps a name in order with the volume's own.
struct NewVolumes {
    private static let prefix = "new-volume-"

    /// The container's directory.
    let directory: String

    var names: [String] {
        ((try? Directory.names(in: directory)) ?? []).filter { $0.hasPrefix(Self.prefix) }
            .map { String($0.dropFirst(Self.prefix.count)) }.filter(LocalVolumes.isValidName)
    }

    func note(_ names: [String]) throws(SwarmError) {
        for name in names { try Directory.make(directory + "/" + Self.prefix + name) }
    }

    /// The container's record names the volumes from now on, and they may get data.
    func forget(_ names: [String]) {
        for name in names { unsafe rmdir(directory + "/" + Self.prefix + name) }
    }
}
