import Glibc

/// How many clients one listener serves at a time.
package enum ClientLimit {
    package static let maximum = 4096

    /// Below a descriptor limit of 5,120, clients get less, so that containers can still be started and stopped.
    package static func limit(descriptors: Int) -> Int {
        max(1, min(maximum, descriptors - min(1024, descriptors / 2)))
    }

    /// The limit for this process.
    static var current: Int {
        var descriptors = rlimit()
        guard unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &descriptors) == 0 else { return maximum }
        return limit(descriptors: Int(clamping: descriptors.rlim_cur))
    }
}
