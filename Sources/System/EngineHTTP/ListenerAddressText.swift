extension Listener.Address: CustomStringConvertible {
    /// The address as `--host` takes it.
    package var description: String {
        switch self {
        case .unix(let path, _, _), .open(let path, _): "unix://\(path)"
        case .tcp(let host, let port): host.contains(":") ? "tcp://[\(host)]:\(port)" : "tcp://\(host):\(port)"
        }
    }
}
