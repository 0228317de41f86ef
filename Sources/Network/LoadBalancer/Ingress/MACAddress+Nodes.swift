package import SwarmCore

extension MACAddress {
    static let doorPrefix: UInt16 = 0x0243

    /// A node's door into the ingress network: replies find the way back by it.
    package init(doorOf node: IPv4Address) { self.init(Self.doorPrefix, node) }
    /// The bridge of a node's part of a network. Each node has its own, though the gateway's IP address is the same on
    /// all: a frame from a bridge with this bridge's address would look like its own come back.
    package init(bridgeOf node: IPv4Address) { self.init(0x0244, node) }
}
