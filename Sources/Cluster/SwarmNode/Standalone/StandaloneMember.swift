package import LoadBalancer
import Overlay
package import Ports
package import SwarmCore
import SwarmModel

/// One standalone container as its node's machine knows it.
package struct StandaloneMember: Sendable, Equatable {
    package enum Phase: Sendable, Equatable {
        /// Created or ended; it holds nothing but its files.
        case resting
        /// Waits for its addresses.
        case attaching(until: Instant)
        /// Waits for the kernel.
        case joining(version: UInt64)
        case starting
        case running
        /// Between an end and the next start by its restart rule; it keeps its networks.
        case waiting(until: Instant)
        case removing
    }

    package let id: String
    package internal(set) var name: String
    package internal(set) var wishes: StandaloneContainer
    package internal(set) var phase = Phase.resting
    let hostname: String
    /// `--add-host`, as `address name`.
    let extraHosts: [String]
    /// `--dns`.
    let nameservers: [String]
    /// `--dns-option`.
    let dnsOptions: [String]
    /// `--dns-search`.
    let dnsSearch: [String]
    /// Its record names no network namespace: only its process knows that, and nothing can be added to it.
    let isSealed: Bool
    let addedCapabilities: [String]?
    /// What it may write to.
    package let writer: StandaloneWriter
    /// Who waits for its start.
    var tickets: [UInt64] = []
    var startedAt: Instant?
    var lastExit: Timestamp?
    var earlyExit: EarlyExit?
    /// Before its next restart.
    var pause = StandaloneMachine.restartPause
    /// Ends in a row that its restart rule has answered.
    var failures = 0
    /// Its end was asked for: its restart rule does not count.
    var isHeldDown = false
    /// By network: who waits for an address on it while the container runs.
    var connecting: [String: Connecting] = [:]
    /// Who waits for the kernel, and for which version.
    var joins: [Join] = []
    /// When to ask again for an address that was lost while it runs.
    var reattachAt: Instant?

    struct EarlyExit: Sendable, Equatable {
        var code: Int
        var time: Timestamp
    }
    struct Connecting: Sendable, Equatable {
        var ticket: UInt64
        var until: Instant
    }
    struct Join: Sendable, Equatable {
        var version: UInt64
        var ticket: UInt64
    }

    init(_ info: ContainerInfo, _ wishes: StandaloneContainer) {
        let spec = info.request?.spec
        (id, name, self.wishes) = (info.id, info.name, wishes)
        hostname = spec?.hostname ?? String(info.id.prefix(12))
        addedCapabilities = spec?.capabilityAdd
        extraHosts = spec?.hosts ?? []
        nameservers = spec?.dnsConfig?.nameservers ?? []
        dnsSearch = spec?.dnsConfig?.search ?? []
        dnsOptions = spec?.dnsConfig?.options ?? []
        isSealed = wishes.networkMode == "none" && info.request?.network == ContainerRequest.NetworkMode.none
        writer = StandaloneWriter(info)
        lastExit = info.finishedAt
    }

    /// Whether it has a network namespace of its own making, with or without networks in it: a container that has left
    /// its last network may join another.
    var usesNamespace: Bool {
        !isSealed && wishes.networkMode != "host" && !wishes.networkMode.hasPrefix("container:")
    }

    package var isBeingStarted: Bool {
        switch phase {
        case .attaching, .joining, .starting: true
        case .resting, .running, .waiting, .removing: false
        }
    }

    /// Whether its restart rule is about to start it or does so now; asked of a container without a process.
    /// - Parameter code: of its last end.
    package func isRestarting(after code: Int?) -> Bool {
        switch phase {
        case .waiting: true
        // A start by a user's hand begins to count anew.
        case .attaching, .joining, .starting: wishes.restartCount > 0
        // Its end is still to be told.
        case .running: !isHeldDown && wishes.mayRestart(code: code ?? 0, failures: failures, isBoot: false)
        case .resting, .removing: false
        }
    }

    /// Whether its namespace must exist in the kernel.
    package var holdsNetwork: Bool {
        switch phase {
        case .joining, .starting, .running, .waiting: usesNamespace
        case .resting, .attaching, .removing: false
        }
    }

    /// Whether addresses that managers gave it are still its own.
    var wantsAddresses: Bool {
        if case .attaching = phase { return true }
        return holdsNetwork
    }

    /// Names of others that only it uses, on networks of a user's making, by alias.
    var links: [String: String] {
        let links = wishes.endpoints.flatMap { $0.links ?? [] }.compactMap(ContainerLink.parse)
        return Dictionary(links.map { ($0.alias, $0.name) }, uniquingKeysWith: { first, _ in first })
    }

    /// What /etc/hosts has beyond the defaults and its links.
    var hosts: [String] {
        extraHosts + wishes.endpoints.compactMap { $0.address.map { "\($0.address) \(hostname)" } }
            + wishes.endpoints.compactMap { $0.ipv6Address.map { "\($0.address) \(hostname)" } }
    }

    func waitsForNetwork(after version: UInt64) -> Bool {
        if case .joining(let wanted) = phase, wanted > version { return true }
        return joins.contains { $0.version > version }
    }

    /// The names by which other containers find it, besides its own: also its host name, unless that is this machine's.
    func aliases(on endpoint: StandaloneEndpoint) -> [String] {
        let aliases = [String(id.prefix(12))] + endpoint.aliases
        let isKnown = hostname == name || aliases.contains(hostname)
        return isKnown || wishes.host?.utsMode == "host" ? aliases : aliases + [hostname]
    }

    func index(ofNetwork text: String) -> Int? {
        wishes.endpoints.firstIndex { endpoint in
            endpoint.networkName == text || endpoint.networkID == text
                || (text.count >= 4 && endpoint.networkID.hasPrefix(text))
        }
    }

    func portFailure(in failures: [PublishedPort.Key: String]) -> String? {
        guard !failures.isEmpty else { return nil }
        for port in wishes.ports {
            guard let key = port.key, let reason = failures[key] else { continue }
            return "driver failed programming external connectivity on endpoint \(name) (\(id)): \(reason)"
        }
        return nil
    }

    func told(isConnected: Bool) -> [StandaloneEffect] {
        wishes.endpoints.filter { $0.address != nil }.map {
            .tell(containerID: id, network: $0.networkName, networkID: $0.networkID, isConnected: isConnected)
        }
    }

    mutating func releaseAddresses() {
        for index in wishes.endpoints.indices {
            wishes.endpoints[index].address = nil
            wishes.endpoints[index].ipv6Address = nil
            wishes.endpoints[index].attachmentID = nil
        }
        for index in wishes.ports.indices {
            (wishes.ports[index].assignedPort, wishes.ports[index].networkAddress) = (nil, nil)
        }
    }
}

extension PortBinding {
    /// While it is assigned.
    package var key: PublishedPort.Key? {
        guard let number = assignedPort, let proto = TransportProtocol(rawValue: transport) else {
            return nil
        }
        return key(proto, port: number)
    }

    func key(_ transport: TransportProtocol, port: UInt16) -> PublishedPort.Key {
        var key = PublishedPort.Key(transport: transport, port: port, address: boundAddress)
        key.ipv6Address = IPv6Address(openAddress)
        return key
    }

    /// Nil for a port on all of the node's addresses.
    var boundAddress: IPv4Address? { IPv4Address(openAddress).flatMap { $0.value == 0 ? nil : $0 } }
}

extension StandaloneContainer {
    /// - Parameters:
    ///   - failures: ends in a row before this one that the rule has answered.
    ///   - isBoot: swarmd comes up and finds the container ended.
    func mayRestart(code: Int, failures: Int, isBoot: Bool) -> Bool {
        guard !removesItself, !(isStoppedByHand && (!isBoot || restart.name != .always)) else { return false }
        switch restart.name {
        case .no: return false
        case .always, .unlessStopped: return true
        case .onFailure:
            return code != 0 && (restart.maximumRetries == 0 || failures < restart.maximumRetries)
        }
    }
}
