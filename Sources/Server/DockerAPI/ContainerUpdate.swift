import APITypes
import EngineHTTP
import Ports
import SwarmCore
import SwarmNode

/// `POST /containers/{id}/update`'s body: those of a container's settings that can change.
struct ContainerUpdate: Decodable {
    private var host: ContainerBody.Host

    init(from decoder: any Decoder) throws { host = try ContainerBody.Host(from: decoder) }

    /// - Throws: Docker's words for what no container can have.
    func limits() throws(SwarmError) -> LimitChange { try LimitChange(host) }

    /// - Returns: nil when it is to stay.
    func restartRule() throws(SwarmError) -> RestartRule? {
        guard let rule = host.RestartPolicy, rule.Name?.isEmpty == false else { return nil }
        return try ContainerCreation.restartRule(rule)
    }
}

extension LimitChange {
    /// - Throws: Docker's words for what no container can have.
    fileprivate init(_ host: ContainerBody.Host) throws(SwarmError) {
        self.init()
        // Clients send all of them, with zeros for what is to stay.
        func given(_ number: Int64?) -> Int64? { number == 0 ? nil : number }
        func named(_ text: String) -> String? { text.isEmpty ? nil : text }
        guard (host.Memory ?? 0) >= 0, (host.MemoryReservation ?? 0) >= 0 else {
            throw SwarmError(.invalidArgument, "Minimum memory limit allowed is 6MB")
        }
        try ContainerCreation.checkMemory(host)
        let swap = try ContainerCreation.swap(host, isUpdate: true)
        var share = HostSettings()
        try ContainerCreation.addShares(host, to: &share)
        (memoryBytes, reservedMemoryBytes) = (given(host.Memory), given(host.MemoryReservation))
        (swapBytes, nanoCPUs, cpuShares) = (given(swap), given(host.NanoCpus), given(share.cpuShares))
        (cpuPeriod, cpuQuota, blockWeight) = (share.cpuPeriod, share.cpuQuota, share.blockWeight)
        (processors, memoryNodes) = (named(share.processors), named(share.memoryNodes))
        pids = host.PidsLimit.map { $0 <= 0 ? -1 : $0 }
    }
}

extension EngineRoutes {
    func updateContainer(_ request: Request) async throws -> Response {
        let body = try await request.decode(ContainerUpdate.self)
        let info = try await findContainer(request)
        var change = try body.limits()
        // There, a client sends 0 for what is to stay and not for what is to be without limit.
        if let version = request.version, version < APIVersion(1, 40) { change.pids = nil }
        let rule = try body.restartRule()
        guard info.request?.standalone?.removesItself != true || (rule?.name ?? .no) == .no else {
            throw SwarmError(
                .conflict,
                "Cannot update container \(info.id): Restart policy cannot be updated because AutoRemove is enabled "
                    + "for the container")
        }
        // Before its limits are changed: what is refused changes nothing.
        guard rule == nil || info.request?.standalone != nil else {
            throw SwarmError(
                .conflict,
                "Cannot update container \(info.id): it belongs to a task, so its service sets the restart policy")
        }
        var warnings: [String] = []
        if change != LimitChange() { warnings = try await node.runtime.changeLimits(info.id, change) }
        if let rule { try await node.setRestartRule(info.id, rule) }
        await tell("update", info)
        return try Self.json(["Warnings": .strings(warnings.isEmpty ? nil : warnings)] as JSONValue)
    }
}
