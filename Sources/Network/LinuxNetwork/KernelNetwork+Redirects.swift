import CLinux
import CNetlink
import Glibc
import Logging
package import SwarmCore

/// What a part of the daemon needs to receive connections inside a network's namespace.
extension KernelNetwork {
    /// By network: a number that changes when the namespace is replaced while a socket is still open in the old one.
    package func namespaceIdentities() -> [String: UInt64] {
        var identities: [String: UInt64] = [:]
        for id in networkHandles.keys {
            var status = stat()
            if unsafe stat(networkPath(id), &status) == 0 { identities[id] = UInt64(status.st_ino) }
        }
        return identities
    }

    /// A TCP socket that is bound to a free port. The caller must close it.
    package func openBoundSocket(inNetwork id: String) throws(SwarmError) -> Int32 {
        try openInNetworkNamespace(networkPath(id)) { () throws(SwarmError) in
            let descriptor: Int32 = clinux_open_bound(Int32(SOCK_STREAM.rawValue), 0)
            guard descriptor >= 0 else { throw systemError("open a socket in network \(id)") }
            return descriptor
        }
    }

    /// Runs `rules` now, and again whenever another program changes the namespace's rules.
    package func setRedirects(_ rules: String, inNetwork id: String) throws(SwarmError) {
        _ = try handles(id)
        try nftables.run(rules, in: networkPath(id))
        redirectRules[id] = rules
    }

    func restoreRedirects(inNetwork id: String) {
        guard let rules = redirectRules[id] else { return }
        do throws(SwarmError) { try setRedirects(rules, inNetwork: id) } catch {
            logger.warning(
                "failed to restore the rules for peers", metadata: ["network.id": "\(id)", "error": "\(error)"])
        }
    }

    package nonisolated func namespacePath(ofNetwork id: String) -> String { networkPath(id) }
}
