import Dispatching
import Ports
import SwarmCore
package import SwarmModel

/// From a task to what the runtime must create.
extension AgentMachine {
    /// A task that was replaced while its node was down has so long between its stop signal and its end: until then
    /// there are two of it.
    static let replacedGracePeriod: Duration = .milliseconds(100)

    /// How long the task may take to end by itself. What its service states holds in any case, and whoever keeps files
    /// may need the time to bring them in order; a global service has no successor elsewhere.
    func gracePeriod(of task: SwarmTask) -> Duration {
        let spec = task.spec.containerSpec ?? ContainerSpec()
        let isReplaced = task.isAbandoned == true && task.slot != nil
        let needsTime = spec.stopGracePeriod != nil || spec.mounts?.isEmpty == false
        return isReplaced && !needsTime ? Self.replacedGracePeriod : spec.effectiveStopGracePeriod
    }

    /// - Throws: why the task's templates cannot be expanded.
    func containerRequest(_ task: SwarmTask, _ containerID: String) throws(SwarmError) -> ContainerRequest {
        let template = TaskTemplate(task, hostname: facts.hostname)
        var spec = try template.expand(task.spec.containerSpec ?? ContainerSpec())
        let claimed = task.genericEnvironment
        if !claimed.isEmpty { spec.env = (spec.env ?? []) + claimed }
        // A sidecar has its partner's copy of a named volume.
        let claims: [VolumeClaim] = (task.partnerID.flatMap { tasks[$0] } ?? task).volumeClaims ?? []
        for (index, mount) in (spec.mounts ?? []).enumerated() where mount.isLocalVolume {
            let copy = claims.first { $0.namedVolume == mount.source }
            if let copy { spec.mounts?[index].source = copy.name }
        }
        // By this, a database tells an empty replacement of its volume from its first start.
        let own: [VolumeClaim] = (task.volumeClaims ?? []).filter { claim in
            spec.mounts?.contains { $0.source == claim.name } == true
        }
        if let generation = own.map(\.copy.generation).max(), generation > 1 {
            spec.env = (spec.env ?? []) + ["SWARMD_VOLUME_GENERATION=\(generation)"]
        }
        if task.isRestricted == true {
            spec.privileges = spec.privileges ?? Privileges()
            spec.privileges?.noNewPrivileges = true
        }
        guard let owner = networkOwner(of: task, containerID) else {
            throw SwarmError(.failedPrecondition, "the task of the sidecar's partner has ended")
        }
        let mode: ContainerRequest.NetworkMode
        switch networkMode(task) {
        case "host": mode = .host
        case "none": mode = .none
        default: mode = .namespace(path: facts.namespaceDirectory + "/" + owner.containerID)
        }
        var request = ContainerRequest(
            id: containerID, name: task.containerName, image: spec.image ?? "", spec: spec,
            limits: task.spec.resources?.limits, reservations: task.spec.resources?.reservations,
            labels: labels(of: task, containerID), network: mode)
        for claim in task.volumeClaims ?? [] where claim.namedVolume == nil {
            if let path = claim.path { request.slotVolumes[path] = ContainerRequest.SlotVolume(name: claim.name) }
        }
        request.isJob = task.jobIteration != nil
        request.taskHost = try HostSettings(task)
        (request.volumeRule, request.imageRule) = (task.volumeRule, task.imageRule)
        request.healthProbe = HealthProbe(task.options, addresses: probeAddresses(of: owner.task, owner.containerID))
        request.expectedPorts = task.checkedPorts.isEmpty ? commonPorts(beside: task) : task.checkedPorts
        request.hosts = hosts(of: owner.task, owner.containerID, spec, spec.hostname ?? String(containerID.prefix(12)))
        if task.partnerID != nil { request.hosts += owner.task.spec.containerSpec?.hosts ?? [] }
        if mode != .host {
            // A sidecar asks its own servers directly, such as the resolver of a VPN client.
            let hasOwn = [spec.dnsConfig?.nameservers, spec.dnsConfig?.search, spec.dnsConfig?.options].contains {
                $0?.isEmpty == false
            }
            let source: SwarmTask = hasOwn ? task : owner.task
            request.resolvConf = (source.spec.containerSpec?.dnsConfig ?? DNSConfig()).resolverFile(
                isOnOverlay: !overlayAttachments(source).isEmpty)
            if task.partnerID != nil, task.options.sidecarIndependent, spec.dnsConfig?.nameservers?.isEmpty != false {
                request.resolverOwner = owner.containerID
            }
        }
        request.files = try TaskFiles(secrets: assignment?.secrets ?? [], configs: assignment?.configs ?? [])
            .files(of: spec, template)
        try request.setSecretVariables(of: task)
        request.hasIdentity = task.options.containerIdentity
        let logDriver = task.spec.logDriver ?? task.defaultLogDriver
        request.logDriver = logDriver?.name ?? ""
        request.logOptions = logDriver?.options ?? [:]
        request.stack = task.serviceLabels?[StackLabel.namespace]
        (request.serviceName, request.nodeName) = (task.serviceName, facts.hostname)
        return request
    }

    private func labels(of task: SwarmTask, _ containerID: String) -> [String: String] {
        var labels = task.spec.containerSpec?.labels ?? [:]
        labels[Label.task] = ""
        labels[Label.taskID] = task.id
        labels[Label.taskName] = task.containerName
        labels[Label.nodeID] = task.nodeID ?? ""
        labels[Label.serviceID] = task.serviceID ?? ""
        labels[Label.serviceName] = task.serviceName ?? ""
        labels[OneOffCommand.containerLabel] = task.serviceLabels?[ServiceSpec.runOfLabel]
        if let address = localAddresses[containerID] { labels[Label.localAddress] = address.description }
        if let given = givenAddresses[task.id] { labels[Label.givenAddresses] = Self.label(given) }
        return labels
    }

    private func hosts(of task: SwarmTask, _ containerID: String, _ spec: ContainerSpec, _ name: String) -> [String] {
        let addresses = overlayAttachments(task).compactMap { $0.addresses?.first?.address }
        let own = (addresses.last ?? localAddresses[containerID]).map { ["\($0) \(name)"] } ?? []
        let ipv6 = overlayAttachments(task).last { $0.network.isDualStack }.flatMap { attachment in
            attachment.addresses?.first.flatMap { attachment.network.ipv6Mapping?.address(for: $0.address) }
        }
        return (spec.hosts ?? []) + own + (ipv6.map { ["\($0) \(name)"] } ?? [])
    }
}

extension DNSConfig {
    /// A container's `/etc/resolv.conf`: it asks this node, which knows the names of the container's networks.
    ///
    /// - Parameters:
    ///   - isOnOverlay: elsewhere there are no names to know, and who was given servers asks only those, as Docker's.
    ///   - searchDomains: the machine's, for who has none of its own; a dot stands for none at all.
    package func resolverFile(isOnOverlay: Bool, searchDomains: [String] = []) -> String {
        let servers = isOnOverlay ? [] : nameservers ?? []
        let asked = (options ?? []).filter { !$0.isEmpty }
        let mustSetDots = servers.isEmpty && !asked.contains { $0.hasPrefix("ndots:") }
        let words = (mustSetDots ? ["ndots:0"] : []) + asked
        let domains = ((search ?? []).isEmpty ? searchDomains : search ?? []).filter { $0 != "." }
        var lines = (servers.isEmpty ? ["127.0.0.11"] : servers).map { "nameserver " + $0 }
        if !domains.isEmpty { lines.append("search " + domains.joined(separator: " ")) }
        if !words.isEmpty { lines.append("options " + words.joined(separator: " ")) }
        return lines.joined(separator: "\n") + "\n"
    }
}
