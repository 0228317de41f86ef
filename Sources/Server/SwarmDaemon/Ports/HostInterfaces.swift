import CLinux
import Dispatch
import LinuxNetwork
import SwarmCore
import Synchronization

/// Keeps the calls that list the host's interfaces away from the node's loop.
///
/// They wait for the kernel's routing lock, which can take seconds while many containers start or stop.
final class HostInterfaces: Sendable {
    typealias List = [(name: String, address: IPv4Address)]

    private struct State {
        var list: List?
        var isReading: Bool = false
        /// The hosts for which an ARP request is queued, once each.
        var neighbours: Set<IPv4Address> = []
    }

    private let state: Mutex<State> = Mutex(State())
    private let queue: DispatchQueue = DispatchQueue(label: "host-interfaces")
    private let read: @Sendable () -> List
    private let takeChanges: (@Sendable () -> Bool)?

    /// Without `takeChanges`, each call of ``cached()`` returns what the one before has read.
    init(read: @escaping @Sendable () -> List, takeChanges: (@Sendable () -> Bool)?) {
        (self.read, self.takeChanges) = (read, takeChanges)
    }

    convenience init() {
        if let events = AddressEvents() {
            self.init(read: { HostAndPort.interfaces() }, takeChanges: { events.take() })
        } else {
            self.init(read: { HostAndPort.interfaces() }, takeChanges: nil)
        }
    }

    /// Nil from a change until it has been read.
    func cached() -> List? {
        let (list, mustRead): (List?, Bool) = state.withLock { state in
            guard !state.isReading else { return (nil, false) }
            if takeChanges?() == true { state.list = nil }
            // An empty list may come from a failed call.
            state.isReading = state.list?.isEmpty != false || takeChanges == nil
            return (state.list, state.isReading)
        }
        guard mustRead else { return list }
        queue.async { [self] in
            let found: List = read()
            state.withLock { ($0.list, $0.isReading) = (found, false) }
        }
        return list
    }

    /// Sends an ARP request, so that the kernel finds a host that it has given up on.
    func askNeighbour(_ host: IPv4Address) {
        guard state.withLock({ $0.neighbours.insert(host).inserted }) else { return }
        queue.async { [self] in
            clinux_ask_neighbour(host.value.bigEndian)
            state.withLock { _ = $0.neighbours.remove(host) }
        }
    }
}
