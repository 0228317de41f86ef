import Foundation
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct ControlGroupSupportTests {
    private let bare = ControlGroupSupport(missing: Set(LimitKind.allCases))

    private var limited: ContainerRequest {
        var request = ContainerRequest(
            id: "a", name: "a", image: "x", spec: ContainerSpec(),
            limits: ResourceLimit(memoryBytes: 64 << 20, pids: 9), reservations: Resources(memoryBytes: 32 << 20))
        var host = HostSettings()
        (host.cpuShares, host.cpuQuota, host.processors) = (512, 5000, "0")
        (host.blockWeight, host.swappiness, host.isKeptWithoutMemory) = (100, 10, true)
        request.standalone = StandaloneContainer()
        request.standalone?.host = host
        return request
    }

    private func missing(_ files: [String: String]) throws -> Set<LimitKind> {
        let mount = "/tmp/cgroups-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: mount) }
        for (name, text) in files {
            let file = URL(filePath: mount + "/" + name)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        return ControlGroupSupport(mount: mount).missing
    }

    @Test func `a controller that is off, or lacks a file, is found in both layouts`() throws {
        let legacyOnly: Set<LimitKind> = [.swappiness, .oomKillDisable]
        let board = ["cgroup.controllers": "cpuset cpu io pids\n", "a/io.weight": ""]
        #expect(try missing(board) == legacyOnly.union([.memory, .swap]))
        let partial = ["cgroup.controllers": "cpuset cpu memory pids\n", "a/memory.max": "", "a/cpu.weight": ""]
        #expect(try missing(partial) == legacyOnly.union([.swap, .cpu, .ioWeight, .ioThrottle]))
        let memory = ["cgroup.procs", "memory.swappiness", "memory.oom_control"]
        let legacy = memory.map { "memory/" + $0 } + ["cpu/cgroup.procs"]
        let found = try missing(Dictionary(uniqueKeysWithValues: legacy.map { ($0, "") }))
        #expect(found == [.swap, .cpu, .cpuset, .pids, .ioWeight, .ioThrottle])
    }

    @Test func `without controllers runc gets no limit, and the client one warning for each`() {
        let request = bare.supported(limited)
        let resources = OCISpecification.Resources(of: request, devices: [], limitsSwap: false)
        #expect(resources.memory == nil && resources.cpu == nil && resources.blockIO == nil)
        #expect(request.limits == ResourceLimit() && bare.supported(request) == request)
        #expect(Set(bare.warnings(about: limited)).count == 9)
    }

    @Test func `only the limits of a missing controller go`() {
        let whole = ControlGroupSupport(missing: [])
        #expect(whole.supported(limited) == limited && whole.warnings(about: limited).isEmpty)
        let request = ControlGroupSupport(missing: [.swap]).supported(limited)
        #expect(request.limits == limited.limits && request.swapBytes == -1 && request.host.cpuShares == 512)
    }

    @Test func `an update loses the same limits, and only a count of processors is refused`() throws {
        var change = LimitChange()
        (change.memoryBytes, change.swapBytes, change.reservedMemoryBytes) = (64 << 20, 128 << 20, 32 << 20)
        (change.pids, change.cpuShares, change.cpuQuota, change.processors, change.blockWeight) = (9, 2, 5000, "0", 10)
        let (rest, warnings) = try bare.supported(change)
        #expect(rest == LimitChange() && Set(warnings).count == 7)
        change.nanoCPUs = 1_000_000_000
        #expect(throws: SwarmError.self) { try bare.supported(change) }
    }
}
