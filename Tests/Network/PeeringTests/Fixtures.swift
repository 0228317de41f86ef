import Peering
import SwarmCore
import Testing

let start = Timestamp(nanoseconds: 1_800_000_000_000_000_000)

func catalog(_ clusterID: String = "eastid", exports: [String] = [], nodes: [String] = ["n1"]) -> PeerCatalog {
    PeerCatalog(
        clusterID: clusterID, roots: "roots of \(clusterID)", gateways: ["192.0.2.1"].compactMap { GatewayAddress($0) },
        nodes: nodes,
        exports: exports.map { .init(name: $0, stack: $0.hasPrefix("shop_") ? "shop" : nil) })
}

func record(linkedTo catalog: PeerCatalog? = nil, seed: UInt64 = 1) throws -> PeerRecord {
    var generator = SeededGenerator(seed: seed)
    var record = try PeerRecord(beside: [], using: &generator)
    if let catalog { try record.establish(catalog) }
    return record
}

func peer(_ name: String, _ record: PeerRecord) throws -> PeerDirectory.Peer {
    PeerDirectory.Peer(id: name + "-id", name: name, block: record.block, link: try #require(record.link))
}

/// The message of the error that `body` throws; empty if it throws none.
func refusal(_ body: () throws -> Void) -> String {
    do { try body() } catch { return "\(error)" }
    return ""
}
