package import LoadBalancer

/// The ports that the daemon itself uses on one node. None of them is ever published there.
///
/// A bound socket is not enough to protect them: published ports are restored before some listeners start, and others
/// open only when their feature is first used.
package struct DaemonPorts: Sendable, Equatable {
    private struct Use: Sendable, Equatable {
        var key: PublishedPort.Key
        var purpose: String
    }

    private var uses: [Use] = []

    package init() {}

    package var keys: [PublishedPort.Key] { uses.map(\.key) }
    /// Automatic numbering skips these, whatever the protocol and address.
    package var numbers: Set<UInt32> { Set(uses.map { UInt32($0.key.port) }) }

    /// `purpose` names the listener and the option that moves it.
    package mutating func add(_ key: PublishedPort.Key, for purpose: String) {
        uses.append(Use(key: key, purpose: purpose))
    }

    /// Why the port cannot be published; nil if it can.
    package func refusal(of key: PublishedPort.Key) -> String? {
        uses.first { $0.key.port == key.port && PortClaims([$0.key]).conflicts(with: key) }.map {
            "port \(key) is already in use by swarmd for \($0.purpose): publish another port"
        }
    }
}
