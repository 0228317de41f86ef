import Dispatching
import LoadBalancer
import Overlay
import SwarmCore
import SwarmModel

/// Turns one service's options and serving tasks into what this node's balancers do for it.
struct ServiceBalancing {
    private let service: ServiceEndpoints
    private let tasks: ServiceNetworking
    private let prefersLocal: Bool
    private let stable: ServiceNetworking.Backends
    private let canaries: ServiceNetworking.Backends
    private var basePolicy: BalancingPolicy = BalancingPolicy()

    init(_ service: ServiceEndpoints, tasks: ServiceNetworking) {
        (self.service, self.tasks) = (service, tasks)
        let options: ServiceOptions? = service.optionLabels == nil ? nil : service.options
        let prefersLocal: Bool = options?.lbPolicy == .preferLocal
        self.prefersLocal = prefersLocal
        stable = Self.side(of: tasks, isCanary: false, prefersLocal: prefersLocal)
        let hasShare: Bool = (service.canaryShare ?? .zero) != .zero
        canaries = hasShare ? Self.side(of: tasks, isCanary: true, prefersLocal: prefersLocal) : .empty
        guard let options else { return }
        basePolicy.serviceID = service.id
        basePolicy.hashesSource = options.lbPolicy == .sourceHash
        basePolicy.rateLimit = options.lbRateLimit
        if let expiry = service.faultExpiry, options.faultReset != .zero || options.faultDrop != .zero {
            basePolicy.faults = .init(reset: options.faultReset, drop: options.faultDrop, expiry: expiry)
        }
    }

    /// A canary's share holds on every node, so the preference applies within each version.
    private static func side(
        of tasks: ServiceNetworking, isCanary: Bool, prefersLocal: Bool, on port: TaskPort? = nil
    ) -> ServiceNetworking.Backends {
        if prefersLocal {
            let local: ServiceNetworking.Backends = tasks.backends(isCanary: isCanary, isLocalOnly: true, on: port)
            if local.count > 0 { return local }
        }
        return tasks.backends(isCanary: isCanary, isLocalOnly: false, on: port)
    }

    /// By network.
    var virtualServices: [ObjectID: VirtualService] {
        var services: [ObjectID: VirtualService] = [:]
        for (network, address) in service.virtualIPs {
            services[network] = VirtualService(
                id: service.id, virtualIP: address, backends: Self.addresses(of: stable, on: network),
                policy: policy(on: network))
        }
        return services
    }

    /// The service's ingress-mode ports.
    func publishedPorts(ingress: ObjectID?) -> [PublishedPort] {
        let backends: [IPv4Address] = Self.addresses(of: stable, on: ingress)
        var policy: BalancingPolicy = policy(on: ingress)
        if service.optionLabels != nil {
            (policy.addresses, policy.clients) = (service.options.publishAddress, service.options.publishFrom)
        }
        let isDualStack: Bool = stable.count + canaries.count > 0 && stable.ipv4OnlyCount + canaries.ipv4OnlyCount == 0
        let addresses: [PortAddress] = service.optionLabels == nil ? [] : service.options.portAddresses
        let closed: Set<TaskPort> = tasks.closedPorts
        return service.ports.compactMap { port in
            guard !port.isHostMode, let target = port.targetPort.flatMap(UInt16.init(exactly:)),
                let transport = TransportProtocol(rawValue: port.effectiveProtocol),
                let number = port.publishedPort.flatMap(UInt16.init(exactly:)), number != 0
            else { return nil }
            var published: PublishedPort = PublishedPort(
                transport: transport, publishedPort: number, targetPort: target, mode: .ingress, backends: backends)
            (published.policy, published.isDualStack) = (policy, isDualStack)
            if let own = TaskPort(targetOf: port), closed.contains(own) {
                let able = Self.side(of: tasks, isCanary: false, prefersLocal: prefersLocal, on: own)
                published.backends = Self.addresses(of: able, on: ingress)
            }
            published.otherTargets = tasks.otherTargets(of: port, on: ingress)
            published.policy.restrict(port, of: service.id, to: addresses)
            return published
        }
    }

    private func policy(on network: ObjectID?) -> BalancingPolicy {
        var policy: BalancingPolicy = basePolicy
        if let share = service.canaryShare {
            policy.canary = .init(
                serviceID: service.id, share: share, backends: Self.addresses(of: canaries, on: network))
        }
        return policy
    }

    private static func addresses(of backends: ServiceNetworking.Backends, on network: ObjectID?) -> [IPv4Address] {
        network.flatMap { backends.addresses[$0] } ?? []
    }
}

extension BalancingPolicy {
    /// Gives a port its own addresses, if it has any. Ports with the same ones share their rules on the host.
    mutating func restrict(_ port: PortConfig, of service: ObjectID, to all: [PortAddress]) {
        let own: [IPSubnet] = all.filter { $0.applies(to: port) }.map(\.subnet)
        guard !own.isEmpty else { return }
        let digest: UInt64 = own.flatMap(\.description.utf8).reduce(0) { ($0 ^ UInt64($1)) &* 0x0100_0000_01b3 }
        (serviceID, addresses) = (service + String(digest, radix: 36), own)
    }
}
