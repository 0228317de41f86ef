/// Limits the connections to a port whose peers have not proved who they are.
///
/// Beyond the limit, there is as much room again for addresses that have only a few. So one address cannot lock the
/// nodes out, while many nodes behind one address still get the whole limit.
enum StrangerLimit {
    static let perAddress = 4

    /// `hosts` has the address of each such connection.
    static func admits(_ host: String?, among hosts: [String], limit: Int) -> Bool {
        hosts.count < limit || hosts.count < 2 * limit && hosts.count { $0 == host } < min(perAddress, limit)
    }
}
