import FoundationEssentials
import Logging
import SwarmCore
import SwarmNode

/// Remembers the subnet of the predefined network `bridge` across reboots, as one line of text.
struct BridgeSubnetFile {
    let dataDirectory: String
    let logger: Logger

    /// Chooses the subnet as ``DefaultBridge`` does, and saves it if it is not the saved one.
    func choose(inUse: IPv4Subnet?, taken: [IPv4Subnet]) -> IPv4Subnet {
        let file: URL = URL(filePath: dataDirectory + "/bridge-subnet")
        let text: String? = try? String(contentsOf: file, encoding: .utf8)
        var saved: IPv4Subnet? = text.flatMap { IPv4Subnet(String($0.filter { !$0.isWhitespace })) }?.canonical
        if text != nil, !(8...28).contains(saved?.prefixLength ?? 0) {
            logger.warning(
                "\(file.path) is ignored: it must hold one IPv4 subnet from /8 to /28, such as 172.30.0.0/16")
            saved = nil
        }
        let subnet: IPv4Subnet = DefaultBridge.subnet(inUse: inUse, saved: saved, taken: taken)
        // An administrator's new choice waits in the file until no container uses the old subnet.
        guard subnet != saved, saved == nil || inUse == nil else { return subnet }
        if subnet != saved ?? AgentFacts.defaultLocalSubnet {
            logger.info("network bridge uses \(subnet), because its usual subnet is in use on this host")
        }
        do { try "\(subnet)\n".write(to: file, atomically: true, encoding: .utf8) } catch {
            logger.warning("cannot save \(file.path); the subnet is chosen again at the next start: \(error)")
        }
        return subnet
    }
}
