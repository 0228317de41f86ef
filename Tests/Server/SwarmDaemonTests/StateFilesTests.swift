import Glibc
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import Testing

@testable import SwarmDaemon

/// The order in which a node's state reaches its files.
@Suite(.serialized) struct StateFilesTests {
    private final class Disk: Sendable {
        private let writes: Mutex<[String]> = Mutex([])

        var contents: [String] { writes.withLock { $0 } }

        func write(_ content: String) { writes.withLock { $0.append(content) } }
    }

    @Test func `an immediate write replaces one that waits for the same file`() async throws {
        let disk: Disk = Disk()
        // This occupies the thread of the queued writes.
        func save(on files: isolated StateFiles) throws {
            files.save("a") { disk.write("old") }
            files.save("b") { disk.write("other") }
            try files.saveNow("a") { disk.write("new") }
            files.finish()
        }
        try await save(on: StateFiles())
        #expect(disk.contents == ["new", "other"])
    }

    @Test func `an immediate write follows one that is under way`() async throws {
        let (files, disk): (StateFiles, Disk) = (StateFiles(), Disk())
        let begun: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) = AsyncStream.makeStream()
        files.save("a") {
            begun.continuation.finish()
            // A slow disk.
            usleep(50_000)
            disk.write("old")
        }
        for await _ in begun.stream {}
        try files.saveNow("a") { disk.write("new") }
        #expect(disk.contents == ["old", "new"])
    }

    @NodeLoop @Test func `init saves the record last, with the changes that were made meanwhile`() async throws {
        try await MemoryCluster.with(managers: 1, spare: 1) { cluster in
            let host: MemoryCluster.Host = cluster.hosts[1]
            let paths: StatePaths = host.node.context.paths
            host.storage.willReport = {
                guard let session = host.node.driver.session else { return }
                host.storage.willReport = nil
                session.updateRecord(waitsForDisk: true) { $0.incarnation = 7 }
                #expect(!paths.hasRecord, "a crash now would leave a record without keys")
            }
            _ = try await host.node.lifecycle.initialize(
                SwarmInitialization(listenAddress: "0.0.0.0:2377", advertiseAddress: host.address))
            #expect(try NodeRecord.load(from: paths.record)?.incarnation == 7)
            host.node.driver.session?.updateRecord { $0.incarnation = 8 }
            await host.node.context.files.finish()
            #expect(try NodeRecord.load(from: paths.record)?.incarnation == 8)
        }
    }
}
