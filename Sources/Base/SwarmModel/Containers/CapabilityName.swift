/// Capabilities by name, as `--cap-add` takes them.
package enum CapabilityName {
    /// `net_admin`, `NET_ADMIN` and `CAP_NET_ADMIN` are the same.
    package static func normalized(_ name: String) -> String {
        let upper = name.uppercased()
        return upper == "ALL" || upper.hasPrefix("CAP_") ? upper : "CAP_" + upper
    }
}
