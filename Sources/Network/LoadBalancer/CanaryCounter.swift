import SwarmCore

/// The kernel's count of new connections to one version of a service. Each share has counters of its own.
package struct CanaryCounter {
    enum Side: String { case stable, canary }

    var side: Side
    var serviceID: String
    var share: Share
    /// The chain that it belongs to and goes with.
    var chain: String

    var name: String { "\(side)_\(RuleText.identifier(serviceID))_\(share.hundredths)_\(chain)" }

    /// Adds the output of `nft list counters` to the counts by service.
    package static func add(_ listing: String, to counts: inout [String: CanaryConnections]) {
        let words: [Substring] = listing.split(whereSeparator: \.isWhitespace)
        for index in words.indices.dropLast(4) where words[index] == "counter" && words[index + 3] == "packets" {
            let parts: [String] = words[index + 1].split(separator: "_").map(String.init)
            guard parts.count > 3, let side = Side(rawValue: parts[0]), let count = UInt64(words[index + 4]) else {
                continue
            }
            switch side {
            case .stable: counts[parts[1], default: CanaryConnections()].stable += count
            case .canary: counts[parts[1], default: CanaryConnections()].canary += count
            }
        }
    }
}
