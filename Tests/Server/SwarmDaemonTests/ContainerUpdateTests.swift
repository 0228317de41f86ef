import Foundation
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

/// What `docker update` asks for, as its route reads it.
@Suite struct ContainerUpdateTests {
    private func limits(_ body: String) throws -> LimitChange {
        try JSONDecoder().decode(ContainerUpdate.self, from: Data(body.utf8)).limits()
    }

    private func refusal(_ body: String) throws -> String? {
        let update = try JSONDecoder().decode(ContainerUpdate.self, from: Data(body.utf8))
        do throws(SwarmError) {
            _ = try update.limits()
            return nil
        } catch {
            return error.message
        }
    }

    @Test func `zeros, which clients send for what is to stay, change nothing`() throws {
        let body = """
            {"BlkioWeight":0,"CpuPeriod":0,"CpuQuota":0,"CpuShares":0,"CpusetCpus":"","CpusetMems":"","Devices":null,
            "KernelMemory":0,"Memory":0,"MemoryReservation":0,"MemorySwap":0,"MemorySwappiness":null,"NanoCpus":0,
            "OomKillDisable":null,"PidsLimit":null,"RestartPolicy":{"Name":"","MaximumRetryCount":0},"Ulimits":null}
            """
        #expect(try limits(body) == LimitChange())
        #expect(try JSONDecoder().decode(ContainerUpdate.self, from: Data(body.utf8)).restartRule() == nil)
    }

    @Test func `what is asked for reaches the runtime`() throws {
        var expected = LimitChange()
        (expected.memoryBytes, expected.reservedMemoryBytes, expected.swapBytes) = (8_000_000, 7_000_000, -1)
        (expected.cpuShares, expected.cpuPeriod, expected.cpuQuota) = (512, 50_000, -1)
        (expected.processors, expected.memoryNodes) = ("0-1", "0")
        (expected.blockWeight, expected.pids) = (300, -1)
        let body = """
            {"Memory":8000000,"MemoryReservation":7000000,"MemorySwap":-1,"CpuShares":512,"CpuPeriod":50000,
            "CpuQuota":-1,"CpusetCpus":"0-1","CpusetMems":"0","BlkioWeight":300,"PidsLimit":0}
            """
        #expect(try limits(body) == expected)
        #expect(try limits("{\"NanoCpus\":1500000000}").nanoCPUs == 1_500_000_000)
        #expect(try limits("{\"MemorySwap\":8000000}").swapBytes == 8_000_000)
    }

    @Test(
        arguments: [
            ("{\"Memory\":1000}", "Minimum memory limit allowed is 6MB"),
            ("{\"Memory\":-1}", "Minimum memory limit allowed is 6MB"),
            ("{\"MemoryReservation\":1000}", "Minimum memory reservation allowed is 6MB"),
            (
                "{\"Memory\":8000000,\"MemorySwap\":7000000}",
                "Minimum memoryswap limit should be larger than memory limit, see usage"
            ),
            (
                "{\"NanoCpus\":1,\"CpuPeriod\":50000}",
                "Conflicting options: Nano CPUs and CPU Period cannot both be set."
            ),
            ("{\"CpuQuota\":10}", "CPU cfs quota can not be less than 1ms (i.e. 1000)"),
            ("{\"BlkioWeight\":5}", "Range of blkio weight is from 10 to 1000"),
            ("{\"CpusetCpus\":\"x\"}", "Invalid value x for cpuset cpus"),
            ("{\"CpusetCpus\":\"1-0\"}", "Invalid value 1-0 for cpuset cpus"),
        ])
    func `what no container can have is refused in Docker's words`(body: String, words: String) throws {
        #expect(try refusal(body) == words)
    }

    @Test func `a limit of kernel memory changes nothing`() throws {
        // Newer kernels have none of their own memory, and newer Docker Engines pass it over.
        #expect(try limits("{\"KernelMemory\":60000000}") == LimitChange())
    }
}
