/// Notices changes of the host's IPv4 addresses.
package struct AddressEvents: Sendable {
    private let socket: EventSocket

    package init?() {
        guard let socket = try? EventSocket(.links, networkID: nil, isForAddressesOnly: true) else { return nil }
        self.socket = socket
    }

    /// Whether there was a change since the last call. Never blocks.
    package func take() -> Bool {
        var hasChanged: Bool = false
        let isComplete: Bool = socket.drain { _ in hasChanged = true }
        return hasChanged || !isComplete
    }
}
