import Foundation
import Glibc
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

/// `docker update` of containers that are there.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct LimitTests {
    private static let before: Int64 = 64 << 20
    private static let after: Int64 = 100 << 20

    private static func change(_ edit: (inout LimitChange) -> Void) -> LimitChange {
        var change = LimitChange()
        edit(&change)
        return change
    }

    /// As the container's own processes read it, in either layout of the kernel.
    private static func memory(_ id: String, _ runtime: ContainerdRuntimeService) async throws -> String {
        try await runtime.text(
            id, "cat /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null || cat /sys/fs/cgroup/memory.max")
    }

    @Test func `a running container has its new limits at once, and at its next start`() async throws {
        try await withRuntime { runtime, configuration in
            var asked = request(["sleep", "1000"])
            asked.standalone = StandaloneContainer()
            asked.limits = ResourceLimit(memoryBytes: Self.before)
            try await runtime.create(asked)
            _ = try await runtime.start(asked.id)
            #expect(try await Self.memory(asked.id, runtime) == "\(Self.before)\n")
            let change = Self.change { ($0.memoryBytes, $0.cpuShares) = (Self.after, 512) }
            #expect(try await runtime.changeLimits(asked.id, change) == [])
            #expect(try await Self.memory(asked.id, runtime) == "\(Self.after)\n")
            // Whoever keeps its other wishes has not heard of it.
            var wishes = StandaloneContainer()
            wishes.restartCount = 3
            try await runtime.update(asked.id, wishes)
            try await runtime.stop(asked.id, gracePeriod: .zero)
            _ = try await runtime.start(asked.id)
            #expect(try await Self.memory(asked.id, runtime) == "\(Self.after)\n")

            let path = configuration.dataDirectory + "/containers/\(asked.id)/record.json"
            let kept = try #require(ContainerRecord.read(path, private: "")).request
            let shown = try #require(try await runtime.inspect(asked.id).request)
            for request in [kept, shown] {
                #expect(request.limits?.memoryBytes == Self.after)
                #expect(request.host.cpuShares == 512)
                #expect(request.swapBytes == Self.before * 2)
                #expect(request.standalone?.restartCount == 3)
            }
        }
    }

    @Test func `a container at rest starts with its new limits, and a task's has them, too`() async throws {
        try await withRuntime { runtime, _ in
            var resting = request(["sleep", "1000"])
            resting.standalone = StandaloneContainer()
            let task = request(["sleep", "1000"])
            let change = Self.change { ($0.memoryBytes, $0.pids) = (Self.after, 50) }
            for asked in [resting, task] {
                try await runtime.create(asked)
                _ = try await runtime.changeLimits(asked.id, change)
                _ = try await runtime.start(asked.id)
                #expect(try await Self.memory(asked.id, runtime) == "\(Self.after)\n")
                #expect(try await runtime.inspect(asked.id).request?.limits?.pids == 50)
            }
        }
    }

    @Test func `what is refused changes nothing`() async throws {
        try await withRuntime { runtime, _ in
            let id = try await runtime.sleeper()
            _ = try await runtime.changeLimits(id, Self.change { $0.memoryBytes = Self.before })
            let refusal = await #expect(throws: SwarmError.self) {
                _ = try await runtime.changeLimits(id, Self.change { $0.memoryBytes = Self.before * 4 })
            }
            #expect(
                refusal?.message == "Cannot update container \(id): Memory limit should be smaller than already set "
                    + "memoryswap limit, update the memoryswap at the same time")
            let absent = await #expect(throws: SwarmError.self) {
                _ = try await runtime.changeLimits(id, Self.change { $0.processors = "4000" })
            }
            #expect(absent?.message.hasPrefix("Requested CPUs are not available - requested 4000") == true)
            // Only the kernel knows that it takes no fewer than 2.
            await #expect(throws: SwarmError.self) {
                _ = try await runtime.changeLimits(id, Self.change { $0.cpuShares = 1 })
            }
            #expect(try await runtime.inspect(id).request?.host.cpuShares == 0)
            #expect(try await Self.memory(id, runtime) == "\(Self.before)\n")
        }
    }

    @Test func `what is mounted below a read-only mount is read-only unless the mount says otherwise`() async throws {
        let source = "/tmp/swarm-readonly-\(getpid())"
        try FileManager.default.createDirectory(atPath: source + "/below", withIntermediateDirectories: true)
        let status = mount("none", source + "/below", "tmpfs", 0, nil)
        defer {
            umount2(source + "/below", Int32(MNT_DETACH))
            try? FileManager.default.removeItem(atPath: source)
        }
        try #require(status == 0)
        try await withRuntime { runtime, _ in
            let id = try await runtime.sleeper { spec in
                spec.mounts = [
                    Mount(type: "bind", source: source, target: "/deep", readOnly: true),
                    Mount(
                        type: "bind", source: source, target: "/shallow", readOnly: true,
                        bindOptions: BindOptions(readOnlyNonRecursive: true)),
                ]
            }
            let script = "for d in deep deep/below shallow shallow/below; do touch /$d/x 2>/dev/null && echo $d; done"
            let writable = ReadOnlyMount.reachesBelow ? "shallow/below\n" : "deep/below\nshallow/below\n"
            #expect(try await runtime.text(id, script) == writable)
        }
    }
}

@Suite struct LimitRuleTests {
    /// Why a container with these limits does not get those; nil when it does.
    private func refusal(
        _ limits: ResourceLimit?, swap: Int64 = 0, period: Int64? = nil, _ edit: (inout LimitChange) -> Void
    ) -> String? {
        var request = ContainerRequest(id: "a", name: "a", image: "x", spec: ContainerSpec(), limits: limits)
        var (host, change) = (HostSettings(), LimitChange())
        (host.swapBytes, host.cpuPeriod) = (swap, period)
        edit(&change)
        request.taskHost = host
        do throws(SwarmError) {
            _ = try request.changed(by: change)
            return nil
        } catch {
            return error.message
        }
    }

    @Test func `limits that do not go with those that are set are refused in Docker's words`() {
        let (small, large): (Int64, Int64) = (64 << 20, 512 << 20)
        let memory = ResourceLimit(memoryBytes: small)
        #expect(refusal(memory) { $0.memoryBytes = large }?.hasPrefix("Memory limit should be smaller") == true)
        #expect(refusal(memory) { ($0.memoryBytes, $0.swapBytes) = (large, large) } == nil)
        #expect(refusal(memory, swap: -1) { $0.memoryBytes = large } == nil)
        #expect(refusal(nil) { $0.memoryBytes = large } == nil)
        #expect(refusal(nil) { $0.swapBytes = large }?.hasPrefix("You should always set the Memory limit") == true)
        #expect(refusal(memory) { $0.swapBytes = 1 }?.hasPrefix("Minimum memoryswap limit") == true)
        let processors = ResourceLimit(nanoCPUs: 1_000_000_000)
        #expect(
            refusal(processors) { $0.cpuQuota = 20_000 }
                == "Conflicting options: CPU Quota cannot be updated as NanoCPUs has already been set")
        #expect(refusal(processors) { $0.cpuQuota = -1 } == nil)
        #expect(
            refusal(nil, period: 50_000) { $0.nanoCPUs = 1 }
                == "Conflicting options: Nano CPUs cannot be updated as CPU Period has already been set")
    }

    @Test func `what was limited and is without limit again is so for runc, too`() throws {
        var request = ContainerRequest(
            id: "a", name: "a", image: "x", spec: ContainerSpec(), limits: ResourceLimit(pids: 5))
        var change = LimitChange()
        change.pids = -1
        request = try request.changed(by: change)
        #expect(OCISpecification.Resources(of: request, devices: [], limitsSwap: true).pids?.limit == -1)
    }

    @Test func `read-only mounts are so as far down as kernel and options allow`() throws {
        func options(_ bind: BindOptions?, readOnly: Bool = true, recent: Bool = true) throws -> [String] {
            try ReadOnlyMount.options(
                for: Mount(type: "bind", readOnly: readOnly, bindOptions: bind), reachesBelow: recent)
        }
        let (shallow, forced) = (BindOptions(readOnlyNonRecursive: true), BindOptions(readOnlyForceRecursive: true))
        #expect(try options(nil) == ["ro", "rro"])
        #expect(try options(nil, readOnly: false) == [])
        #expect(try options(nil, recent: false) == ["ro"])
        #expect(try options(shallow) == ["ro"])
        #expect(try options(forced) == ["ro", "rro"])
        #expect(throws: SwarmError.self) { try options(forced, recent: false) }
        #expect(throws: SwarmError.self) { try options(shallow, readOnly: false) }
        #expect(throws: SwarmError.self) {
            try options(BindOptions(readOnlyNonRecursive: true, readOnlyForceRecursive: true))
        }
        #expect(KernelRelease.isAtLeast("5.12", "6.1.0-44-amd64\n") && KernelRelease.isAtLeast("5.12", "5.12.0"))
        #expect(!KernelRelease.isAtLeast("5.12", "5.10.0-8-amd64") && !KernelRelease.isAtLeast("5.12", ""))
    }
}
