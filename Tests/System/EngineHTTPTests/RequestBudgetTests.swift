import HostSystem
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import EngineHTTP

@Suite(.timeLimit(.minutes(1))) struct RequestBudgetTests {
    private let budget = RequestBudget(clients: 12)
    private let shop = PoolOwner.stacks(["shop"])
    private let blog = PoolOwner.stacks(["blog"])

    private func head(_ uri: String = "/", _ headers: HTTPHeaders = [:]) -> HTTPRequestHead {
        HTTPRequestHead(version: .http1_1, method: .POST, uri: uri, headers: headers)
    }

    private func post(as stack: String, declaring bytes: Int, _ body: RequestBody) async -> UInt {
        var router = Router(
            versions: APIVersion(1, 0)...APIVersion(1, 1),
            authenticate: { identity, _ in Principal(identity, role: .deployer, stacks: [stack]) })
        router.budget = budget
        router.on(.POST, "/upload", access: .deployer, stacks: .filtered) { request in
            _ = try await request.body.collect(upTo: 32 << 20)
            return Response(.ok)
        }
        return await router.respond(to: head("/upload", ["Content-Length": "\(bytes)"]), body: body, from: .daemon)
            .status.code
    }

    private func client(_ owner: PoolOwner, _ uri: String = "/") throws -> ClientAccount {
        let client = ClientAccount(isLocal: false)
        try client.admit(owner, head: head(uri), to: budget)
        return client
    }

    @Test func `a body beyond the limit is refused unread`() async {
        let body = RequestBody {
            Issue.record("the body was read")
            return nil
        }
        #expect(await post(as: "shop", declaring: 33 << 20, body) == 413)
    }

    @Test func `an unfinished body holds only its own stack's share, and gives it back`() async {
        let (reading, began) = AsyncStream<Void>.makeStream()
        let silent = RequestBody {
            began.finish()
            try await Task.sleep(for: .seconds(60))
            return nil
        }
        let stalled = Task { await post(as: "shop", declaring: 32 << 20, silent) }
        for await _ in reading {}
        #expect(throws: SwarmError.self) { try budget.arriving.take(for: shop) }
        let unread = Mutex<ByteBuffer?>(ByteBuffer(repeating: 0x20, count: 100_000))
        #expect(await post(as: "blog", declaring: 100_000, RequestBody { unread.withLock { $0.take() } }) == 200)
        stalled.cancel()
        _ = await stalled.value
        #expect(budget.arriving.used == 0 && budget.decoded.used == 0)
    }

    @Test func `a stack's connections leave room for others`() throws {
        let held: [ClientAccount] = try (0..<4).map { _ in try client(shop) }
        let further = ClientAccount(isLocal: false)
        #expect(throws: APIError.self) { try further.admit(shop, head: head(), to: budget) }
        #expect(further.isStranger && further.mustClose(after: head()))
        #expect(try !client(blog).isStranger && !client(.admin).isStranger)
        try held[0].admit(shop, head: head(), to: budget)
        try held[1].admit(blog, head: head(), to: budget)
        #expect(try !client(shop).isStranger)
        for client in held { client.close() }
        #expect(budget.connections.used == 0)
    }

    @Test func `a large head counts as several connections`() throws {
        let large: ClientAccount = try client(shop, String(repeating: "/", count: 12 << 10))
        #expect(throws: APIError.self) { try client(shop) }
        large.close()
    }

    @Test func `what a stream holds grows and shrinks within its caller's share`() throws {
        var own = Optional(CallerMemory(pool: budget.held, owner: shop).makeClaim())
        try own?.resize(to: 60 << 20)
        #expect(throws: SwarmError.self) { try own?.resize(to: 65 << 20) }
        #expect(budget.held.used == 60 << 20)
        try CallerMemory(pool: budget.held, owner: blog).makeClaim().resize(to: 64 << 20)
        try own?.resize(to: 1 << 20)
        #expect(budget.held.used == 1 << 20)
        own = nil
        #expect(budget.held.used == 0)
    }

    @Test func `a URL of countless parameters is refused before it is taken apart`() async {
        let router = Router(versions: APIVersion(1, 0)...APIVersion(1, 1))
        for (part, status) in [("a&", 431), ("%41", 404)] as [(String, UInt)] {
            let request = head("/absent?" + String(repeating: part, count: 20_000))
            #expect(await router.respond(to: request, body: RequestBody { nil }, from: .daemon).status.code == status)
        }
    }

    @Test func `unread responses are limited for each stack`() throws {
        let (own, other) = (try client(shop), try client(blog))
        let places: [AsyncPool.Place?] = try (0..<32).map { _ in try own.willSend(1 << 20) }
        #expect(throws: SwarmError.self) { try own.willSend(1 << 20) }
        #expect(try own.willSend(1000) == nil)
        #expect(try other.willSend(1 << 20) != nil)
        for place in places { place?.release() }
        #expect(try own.willSend(1 << 20) != nil)
    }
}
