import Dispatch
import SwarmCore
import Synchronization
import Testing

@testable import SwarmDaemon

@Suite struct HostInterfacesTests {
    private final class Kernel: Sendable {
        let lock = DispatchSemaphore(value: 0)
        let hasChanged = Atomic(false)
        let reads = Atomic<UInt32>(0)

        func read() -> HostInterfaces.List {
            _ = lock.wait(timeout: .now() + 30)
            return [("eth0", IPv4Address(reads.add(1, ordering: .relaxed).newValue))]
        }
    }

    @Test func `a busy kernel blocks no caller, and is asked once for each change`() async throws {
        let kernel = Kernel()
        let interfaces = HostInterfaces(
            read: { kernel.read() }, takeChanges: { kernel.hasChanged.exchange(false, ordering: .relaxed) })
        for count: UInt32 in 1...2 {
            for _ in 0..<3 { #expect(interfaces.cached()?.count == nil) }
            kernel.lock.signal()
            for _ in 0..<3000 where interfaces.cached() == nil { try await Task.sleep(for: .milliseconds(10)) }
            for _ in 0..<3 { #expect(interfaces.cached()?.first?.address == IPv4Address(count)) }
            kernel.hasChanged.store(true, ordering: .relaxed)
        }
    }
}
