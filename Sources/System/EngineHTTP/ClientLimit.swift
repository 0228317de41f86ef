import HostSystem

/// How many clients one listener serves at a time.
package enum ClientLimit {
    package static let maximum = 4096

    /// Below a descriptor limit of 5,120, clients get less, so that containers can still be started and stopped.
    package static func limit(descriptors: Int) -> Int {
        max(1, min(maximum, descriptors - min(1024, descriptors / 2)))
    }

    /// The limit for this process.
    static var current: Int { limit(descriptors: DescriptorReserve.limit) }
}
