import Ports

/// `--add-host name:host-gateway`: a name for this machine, whatever its address is.
///
/// Docker gives it its bridge's gateway. Here it is the address that other nodes know, on which servers may be bound.
enum HostGateway {
    private static let word = "host-gateway "

    /// - Parameter hosts: `address name` pairs.
    static func resolve(_ hosts: [String], to address: String) -> [String] {
        hosts.map { entry in
            entry.hasPrefix(word) ? "\(address) \(entry.dropFirst(word.count))" : entry
        }
    }

    static func resolve(_ request: ContainerRequest, to address: String) -> ContainerRequest {
        var request = request
        request.hosts = resolve(request.hosts, to: address)
        return request
    }
}
