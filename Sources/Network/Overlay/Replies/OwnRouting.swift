/// Marks a container whose programs may change its routes, as a VPN client does.
///
/// What it sends on its own follows those routes, even from its own address. ``ReplyTable`` returns its replies.
package struct OwnRouting: Sendable, Hashable {
    /// Every route lookup passes their rules. The table alone serves further ports.
    private static let rangesMax: Int = 32

    /// The container's ports behind published TCP ports, in order. A routing rule returns their replies if the table
    /// cannot: the container has no route to the client, has removed the table, or has connections older than it.
    package let streamPorts: [ClosedRange<UInt16>]

    package init(streamPorts: [ClosedRange<UInt16>]) { self.streamPorts = Array(streamPorts.prefix(Self.rangesMax)) }

    package init(targetPorts: [UInt16]) { self.init(streamPorts: DesiredEgress.ranges(of: targetPorts)) }

    package static func isAllowed(byCapabilities added: [String]?) -> Bool {
        (added ?? []).map { $0.uppercased() }.contains { $0 == "ALL" || $0.hasSuffix("NET_ADMIN") }
    }
}
