import FoundationEssentials
import Glibc
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

/// What containers have in common with this machine and with one another.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(3))) struct SharingTests {
    private static func container(
        _ script: String, privileged: Bool = false, _ change: (inout HostSettings) -> Void
    ) -> ContainerRequest {
        var asked = request(["sh", "-c", script])
        var host = HostSettings()
        change(&host)
        asked.standalone = StandaloneContainer()
        asked.standalone?.host = host
        asked.standalone?.isPrivileged = privileged
        return asked
    }

    private static func output(_ asked: ContainerRequest, _ runtime: ContainerdRuntimeService) async throws -> String {
        try await runtime.create(asked)
        let streams = try await runtime.attach(asked.id, input: false)
        _ = try await runtime.start(asked.id)
        var text = ""
        for try await (_, bytes) in streams.output { text += String(decoding: bytes, as: UTF8.self) }
        return text.split(separator: "\n").joined(separator: " ")
    }

    private static func text(_ path: String) -> String {
        String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    }

    @Test func `processes and memory of another container are joined, at every start anew`() async throws {
        try await withRuntime { runtime, _ in
            let donor = Self.container("echo kept >/dev/shm/f; exec sleep 1000") { $0.ipcMode = "shareable" }
            try await runtime.create(donor)
            let guest = Self.container("cat /dev/shm/f; tr '\\0' ' ' </proc/1/cmdline") {
                ($0.pidMode, $0.ipcMode) = ("container:" + donor.id, "container:" + donor.id)
            }
            try await runtime.create(guest)
            let refusal = await #expect(throws: SwarmError.self) { _ = try await runtime.start(guest.id) }
            #expect(refusal?.message == "cannot join PID of a non running container: \(donor.id)")
            for _ in 0...1 {
                _ = try await runtime.start(donor.id)
                // What the donor writes first is there once its last word is spoken.
                let pid = try await runtime.inspect(donor.id).pid ?? 0
                while Self.text("/proc/\(pid)/comm") != "sleep\n" { try await Task.sleep(for: .milliseconds(10)) }
                let streams = try await runtime.attach(guest.id, input: false)
                _ = try await runtime.start(guest.id)
                var text = ""
                for try await (_, bytes) in streams.output { text += String(decoding: bytes, as: UTF8.self) }
                #expect(text == "kept\nsleep 1000 ")
                try await runtime.stop(donor.id, gracePeriod: .zero)
            }
            for id in [guest.id, donor.id] { try await runtime.remove(id, force: true) }
            let mounts = Self.text("/proc/self/mountinfo")
            #expect(!mounts.contains(donor.id) && !mounts.contains(guest.id))
        }
    }

    @Test func `the network of a container without any is joined`() async throws {
        try await withRuntime { runtime, _ in
            let donor = Self.container("exec sleep 1000") { _ in }
            try await runtime.create(donor)
            _ = try await runtime.start(donor.id)
            let pid = try #require(try await runtime.inspect(donor.id).pid)
            var guest = Self.container("readlink /proc/self/ns/net") { _ in }
            guest.network = .namespace(path: "/run/nobody/has/made/it")
            guest.standalone?.networkMode = "container:" + donor.id
            let network = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/ns/net")
            #expect(try await Self.output(guest, runtime) == network)
        }
    }

    @Test func `a joined container sees the resolver that the owner writes`() async throws {
        try await withRuntime { runtime, _ in
            let donor = Self.container("echo nameserver 10.2.0.1 >/etc/resolv.conf; exec sleep 1000") { _ in }
            var guest = Self.container("timeout 60 sh -c 'until grep 10.2.0.1 /etc/resolv.conf; do sleep .1; done'") {
                _ in
            }
            guest.network = .namespace(path: "/run/nobody/has/made/it")
            guest.standalone?.networkMode = "container:" + donor.id
            try await runtime.create(donor)
            _ = try await runtime.start(donor.id)
            #expect(try await Self.output(guest, runtime) == "nameserver 10.2.0.1")
        }
    }

    @Test func `a container that does not share its memory is not joined`() async throws {
        try await withRuntime { runtime, _ in
            let donor = Self.container("exec sleep 1000") { _ in }
            try await runtime.create(donor)
            _ = try await runtime.start(donor.id)
            let guest = Self.container("true") { $0.ipcMode = "container:" + donor.id }
            try await runtime.create(guest)
            let refusal = await #expect(throws: SwarmError.self) { _ = try await runtime.start(guest.id) }
            #expect(refusal?.message.contains("non-shareable IPC") == true)
        }
    }

    @Test func `this machine's processes and name, the size of shared memory, weight and devices`() async throws {
        try await withRuntime { runtime, _ in
            let own = Self.container("for n in pid uts ipc; do readlink /proc/self/ns/$n; done") {
                ($0.pidMode, $0.utsMode, $0.ipcMode) = ("host", "host", "host")
            }
            let links = try ["pid", "uts", "ipc"].map {
                try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/" + $0)
            }
            #expect(try await Self.output(own, runtime) == links.joined(separator: " "))
            let sized = Self.container("df -k /dev/shm | tail -1 | awk '{print $2}'") { $0.sharedMemoryBytes = 8 << 20 }
            #expect(try await Self.output(sized, runtime) == "8192")
            let device = Self.container("head -c 3 /dev/nothing | od -An -tx1; ls -l /dev/nothing | cut -c1") {
                $0.devices = [DeviceMapping(hostPath: "/dev/zero", containerPath: "/dev/nothing", access: "r")]
            }
            #expect(try await Self.output(device, runtime).split(separator: " ").joined(separator: " ") == "00 00 00 c")
            let missing = Self.container("true") {
                $0.devices = [DeviceMapping(hostPath: "/dev/nosuch", containerPath: "/dev/x", access: "rwm")]
            }
            let refusal = await #expect(throws: SwarmError.self) { try await runtime.create(missing) }
            #expect(
                refusal?.message == "error gathering device information while adding custom device \"/dev/nosuch\": "
                    + "no such file or directory")
            let all = Self.container("ls /dev", privileged: true) { _ in }
            #expect(try await Self.output(all, runtime).contains("kmsg"))
        }
    }
}

@Suite struct HostSettingsTests {
    @Test func `a record of a daemon that knew no such settings is still one`() throws {
        // Unreadable records are taken for containers that were never finished, and removed.
        var text = String(decoding: try JSONEncoder().encode(StandaloneContainer()), as: UTF8.self)
        #expect(!text.contains("\"host\""))
        text = text.replacing("{\"", with: "{\"later\":1,\"", maxReplacements: 1)
        #expect(try JSONDecoder().decode(StandaloneContainer.self, from: Data(text.utf8)) == StandaloneContainer())
    }

    @Test func `rules for devices have Docker's form`() throws {
        let rule = try GatheredDevices.rule("c 10:* rw")
        #expect(rule.type == "c" && rule.major == 10 && rule.minor == nil && rule.access == "rw" && rule.allow)
        for text in ["", "c 10:200", "d 1:1 r", "c 1 r", "c 1:1 x", "c 1:1 rr", "c -1:1 r"] {
            #expect(throws: SwarmError.self) { try GatheredDevices.rule(text) }
        }
    }

    @Test func `annotations and limits on disks reach runc`() throws {
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"]))
        var (host, limit) = (HostSettings(), DiskLimit(.writes, path: "/dev/sdb", rate: 50))
        (limit.major, limit.minor) = (8, 16)
        (host.annotations, host.diskLimits) = (["a": "b"], [limit])
        builder.request.standalone = StandaloneContainer()
        builder.request.standalone?.host = host
        let specification = try builder.build()
        let disks = specification.linux.resources.blockIO
        #expect(specification.annotations == ["a": "b"])
        #expect(disks?.throttleWriteIOPSDevice == [.init(major: 8, minor: 16, rate: 50)])
        #expect(disks?.weight == nil && disks?.throttleReadBpsDevice == nil)
        #expect(DiskLimit(.reads, path: "/dev/null", rate: 1).resolved == nil)
    }

    @Test func `weight, processors and swap reach runc`() throws {
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"]))
        var host = HostSettings()
        (host.cpuShares, host.processors, host.swapBytes) = (512, "0-1", -1)
        builder.request.standalone = StandaloneContainer()
        builder.request.standalone?.host = host
        builder.request.limits = ResourceLimit(memoryBytes: 64 << 20)
        let resources = try builder.build().linux.resources
        #expect(resources.cpu?.shares == 512 && resources.cpu?.cpus == "0-1" && resources.cpu?.quota == nil)
        #expect(resources.memory?.swap == -1)
    }

    @Test func `a quota in a period of its own, and what else only Docker's engine takes, reach runc`() throws {
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"]))
        var host = HostSettings()
        (host.cpuQuota, host.cpuPeriod, host.swappiness) = (20_000, 50_000, 10)
        (host.blockWeight, host.isKeptWithoutMemory, host.controlGroupParent) = (300, true, "own/../group")
        builder.request.standalone = StandaloneContainer()
        builder.request.standalone?.host = host
        let linux = try builder.build().linux
        #expect(linux.resources.cpu?.quota == 20_000 && linux.resources.cpu?.period == 50_000)
        #expect(linux.resources.memory?.swappiness == 10 && linux.resources.memory?.disableOOMKiller == true)
        #expect(linux.resources.blockIO?.weight == 300)
        #expect(linux.cgroupsPath == "/own/group/" + builder.request.id)
    }
}
