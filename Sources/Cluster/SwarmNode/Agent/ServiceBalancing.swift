import Dispatching
import LoadBalancer
import Overlay
import SwarmCore
import SwarmModel

/// Turns one service's options and serving tasks into what this node's balancers do for it.
struct ServiceBalancing {
    private let service: ServiceEndpoints
    private let stable: [TaskEndpoint]
    private let canaries: [TaskEndpoint]
    private var basePolicy: BalancingPolicy = BalancingPolicy()

    /// `local` and `remote` are the endpoints that may get traffic, on this node and elsewhere. Which of them are
    /// canaries is read from `service`.
    init(_ service: ServiceEndpoints, local: [TaskEndpoint], remote: [TaskEndpoint]) {
        self.service = service
        let canaryIDs: Set<ObjectID> = Set(service.endpoints.lazy.filter { $0.isCanary == true }.map(\.taskID))
        let options: ServiceOptions? = service.optionLabels == nil ? nil : service.options
        // A canary's share holds on every node, so the preference applies within each version.
        func side(isCanary: Bool) -> [TaskEndpoint] {
            let near: [TaskEndpoint] = local.filter { canaryIDs.contains($0.taskID) == isCanary }
            if options?.lbPolicy == .preferLocal, !near.isEmpty { return near }
            return near + remote.filter { canaryIDs.contains($0.taskID) == isCanary }
        }
        stable = side(isCanary: false)
        canaries = (service.canaryShare ?? .zero) == .zero ? [] : side(isCanary: true)
        guard let options else { return }
        basePolicy.serviceID = service.id
        basePolicy.hashesSource = options.lbPolicy == .sourceHash
        basePolicy.rateLimit = options.lbRateLimit
        if let expiry = service.faultExpiry, options.faultReset != .zero || options.faultDrop != .zero {
            basePolicy.faults = .init(reset: options.faultReset, drop: options.faultDrop, expiry: expiry)
        }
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
        let all: [TaskEndpoint] = stable + canaries
        let isDualStack: Bool = !all.isEmpty && all.allSatisfy { $0.isDualStack == true }
        return service.ports.compactMap { port in
            guard !port.isHostMode, let target = port.targetPort.flatMap(UInt16.init(exactly:)),
                let transport = TransportProtocol(rawValue: port.effectiveProtocol),
                let number = port.publishedPort.flatMap(UInt16.init(exactly:)), number != 0
            else { return nil }
            var published: PublishedPort = PublishedPort(
                transport: transport, publishedPort: number, targetPort: target, mode: .ingress, backends: backends)
            (published.policy, published.isDualStack) = (policy, isDualStack)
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

    private static func addresses(of endpoints: [TaskEndpoint], on network: ObjectID?) -> [IPv4Address] {
        guard let network else { return [] }
        return endpoints.compactMap { $0.addresses[network] }.sorted()
    }
}
