import APITypes
import SwarmClient
import SwarmCore

/// `swarmctl update`: limits and restart rules of containers that are there.
extension ContainerVerbs {
    /// What is nil stays as it is.
    private static func changes(_ invocation: Invocation) throws -> ContainerBody.Host {
        func number(_ name: String) throws -> Int64? { try invocation.flag(name).map { try GoNumber.int($0) } }
        func size(_ name: String) throws -> Int64? { try invocation.flag(name).map { try Size.swapBytes($0) } }
        var host = ContainerBody.Host()
        host.RestartPolicy = try invocation.flag("restart").map { try ContainerBody.RestartRule($0) }
        host.BlkioWeight = try number("blkio-weight")
        (host.CpuPeriod, host.CpuQuota) = (try number("cpu-period"), try number("cpu-quota"))
        host.CpuShares = try number("cpu-shares")
        (host.CpusetCpus, host.CpusetMems) = (invocation.flag("cpuset-cpus"), invocation.flag("cpuset-mems"))
        (host.Memory, host.MemoryReservation) = (try size("memory"), try size("memory-reservation"))
        host.MemorySwap = try size("memory-swap")
        host.NanoCpus = try invocation.flag("cpus").map { try Size.nanoCPUs($0) }
        // 0 is no number of processes, and the engine would take it for no limit.
        host.PidsLimit = try number("pids-limit").flatMap { $0 == 0 ? nil : $0 }
        return host
    }

    private static let updateFlags: [Flag] = ContainerFlags.changeable + [
        Flag("memory-swap", .swap, "Swap limit equal to memory plus swap: -1 to enable unlimited swap"),
        Flag("restart", .string, "Restart policy to apply when a container exits")
            .offering(.words(ContainerBody.RestartRule.names)),
    ]

    static let update = Command(
        "update", "Update configuration of one or more containers", usage: "[OPTIONS] CONTAINER [CONTAINER...]",
        arguments: .atLeast(1), flags: updateFlags
    ) { invocation in
        guard updateFlags.contains(where: { invocation.flag($0.name) != nil }) else {
            throw CommandFailure("you must provide one or more flags when using this command")
        }
        let body = try changes(invocation)
        try await forEachArgument(invocation) { argument in
            let answer = try JSONValue(
                parsing: try await invocation.client.post("/containers/\(argument)/update", body: body))
            let warnings = (answer["Warnings"]?.elements ?? []).compactMap(\.text)
            return ([argument] + warnings).joined(separator: "\n")
        }
    }
}
