/// The label of a tunnel's service and secret. Its value is the subnet between the two ends.
package enum TunnelLabel {
    package static let key: String = "swarmd.tunnel"
}
