import Execution
import SwarmCore
import Synchronization
import Testing

@testable import SwarmDaemon

@Suite struct ImageServerTests {
    private struct Blobs: ImageBlobs {
        func blobs(of key: ImageKey, target: String) -> [String: Int64]? { target == "manifest" ? ["layer": 100] : nil }
        func read(_ blob: String, offset: Int64, count: Int) -> [UInt8] { (0..<count).map { UInt8(Int(offset) + $0) } }
    }

    private final class World: NodeClock {
        let time = Mutex(Instant.zero)
        let entitled = Mutex<Set<String>>(["worker"])

        func now() -> Instant { time.withLock { $0 } }
        func timestamp() -> Timestamp { .zero }
        @NodeLoop func schedule(after delay: Duration, _ body: @escaping @NodeLoop () -> Void) -> CancelTimer { {} }
        func sleep(for delay: Duration) -> Bool { false }
    }

    private let world = World()
    private let server: ImageServer

    init() {
        server = ImageServer(store: Blobs(), clock: world) { [world] node, key throws(SwarmError) in
            guard world.entitled.withLock({ $0.contains(node) }), key == ImageKey("app:1") else {
                throw SwarmError(.permissionDenied, "")
            }
        }
    }

    private func read(
        as node: String = "worker", _ change: (inout BlobRead) -> Void = { _ in }
    ) async -> Result<[UInt8], SwarmError> {
        var request = BlobRead(image: "app:1", target: "manifest", holder: "", blob: "layer")
        (request.offset, request.count) = (98, 2)
        change(&request)
        do { return .success(try await server.read(request, for: node)) } catch { return .failure(error) }
    }

    private func refusal(_ code: SwarmError.Code) -> Result<[UInt8], SwarmError> { .failure(SwarmError(code, "")) }

    @Test func `a node reads only the blobs of an image that it is entitled to`() async {
        #expect(await read() == .success([98, 99]))
        #expect(await read(as: "other") == refusal(.permissionDenied))
        #expect(await read { $0.image = "other:1" } == refusal(.permissionDenied))
        #expect(await read { $0.blob = "layer of another image" } == refusal(.permissionDenied))
        #expect(await read { $0.target = "manifest of another image" } == refusal(.notFound))
    }

    @Test(arguments: [(99, 2), (-1, 1), (0, 0), (Int.max, 1), (0, Int.max), (0, Int.min)])
    func `a range must lie in the blob`(offset: Int, count: Int) async {
        #expect(await read { ($0.offset, $0.count) = (Int64(offset), count) } == refusal(.invalidArgument))
    }

    @Test func `a transfer ends soon after its task`() async {
        #expect(await read() == .success([98, 99]))
        world.entitled.withLock { $0 = [] }
        world.time.withLock { $0 = $0 + .seconds(10) }
        #expect(await read() == refusal(.permissionDenied))
    }
}
