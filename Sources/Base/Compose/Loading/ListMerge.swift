import SwarmCore

/// Joins two files' lists by the specification's rules: a later item replaces the earlier one for the same thing.
enum ListMerge {
    /// `key` holds both lists, such as `ports`.
    static func items(_ old: [Value], _ new: [Value], key: String) -> [Value] {
        switch key {
        case "ports": unique(undisplaced(old, by: new) + new) { Port($0) }
        case "volumes": unique(old + new) { FilePath.clean($0["target"]?.string ?? "") }
        case "secrets": unique(old + new) { place(of: $0, in: "/run/secrets") }
        case "configs": unique(old + new) { place(of: $0, in: "/") }
        case "tmpfs": unique(old + new) { FilePath.clean(String(($0.string ?? "").prefix { $0 != ":" })) }
        case "devices": unique(old + new, by: deviceTarget)
        case "env_file": unique(old + new) { FilePath.clean($0.string ?? $0["path"]?.string ?? "") }
        case "extra_hosts": (hosts(old, notResetIn: new) + new).withoutRepeats(by: \.fingerprint)
        default: (old + new).withoutRepeats(by: \.fingerprint)
        }
    }

    /// The later of two items with one identity stands, in the place of the earlier.
    private static func unique<Identity: Hashable>(_ all: [Value], by identity: (Value) -> Identity) -> [Value] {
        var items: [Value] = []
        var places: [Identity: Int] = [:]
        for item in all {
            let name = identity(item)
            if let place = places[name] {
                items[place] = item
            } else {
                places[name] = items.count
                items.append(item)
            }
        }
        return items
    }

    /// The path of a secret or config in the container.
    private static func place(of reference: Value, in directory: String) -> String {
        FilePath.join(absolute: directory, reference["target"]?.string ?? reference["source"]?.string ?? "")
    }

    private static func deviceTarget(_ device: Value) -> String {
        guard let text = device.string else { return device["target"]?.string ?? device.fingerprint }
        return String(text.split(separator: ":").prefix(2).last { $0.hasPrefix("/") } ?? text[...])
    }

    private static func hosts(_ old: [Value], notResetIn new: [Value]) -> [Value] {
        func name(_ host: Value) -> Substring { (host.string ?? "").prefix { $0 != ":" } }
        let reset = Set(new.filter { $0.directive == .reset }.map(name))
        return old.filter { !reset.contains(name($0)) }
    }

    // MARK: Ports

    private struct Port: Hashable {
        /// Such as `8080/tcp`; the number is 0 if the swarm chooses it.
        let published: String
        let isChosen: Bool
        let address: String
        let target: Int128?

        init(_ port: Value) {
            let number: String = port["published"]?.text ?? "0"
            let transport: String = port["protocol"]?.string?.lowercased() ?? ""
            published = number + "/" + (transport.isEmpty ? "tcp" : transport)
            (isChosen, address, target) = (number == "0", port["host_ip"]?.string ?? "", port["target"]?.integer)
        }

        var isOnAllAddresses: Bool { ["", "0.0.0.0", "::"].contains(address) }
    }

    /// Leaves out the ports that a later one sends to another target, as `docker stack deploy` does. Compose keeps
    /// both, and then cannot open the second.
    private static func undisplaced(_ old: [Value], by new: [Value]) -> [Value] {
        var onAny: [String: Port] = [:]
        var onAll: [String: Port] = [:]
        var onOne: [[String]: Port] = [:]
        for port in new.map(Port.init) where !port.isChosen {
            (onAny[port.published], onOne[[port.published, port.address]]) = (port, port)
            if port.isOnAllAddresses { onAll[port.published] = port }
        }
        return old.filter { item in
            let port = Port(item)
            let rival: Port? =
                onOne[[port.published, port.address]] ?? (port.isOnAllAddresses ? onAny : onAll)[port.published]
            return rival == nil || rival?.target == port.target
        }
    }
}
