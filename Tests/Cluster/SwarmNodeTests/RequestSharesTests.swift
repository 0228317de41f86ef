import DequeModule
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct RequestSharesTests {
    private let shop = PoolOwner(stack: "shop")
    private let bank = PoolOwner(stack: "bank")
    private let blog = PoolOwner(stack: "blog")

    @Test func `a full share leaves room for other stacks, and a full queue for an admin`() {
        var owners: [PoolOwner] = Array(repeating: shop, count: NodeMachine.maximumWaitingRequests - 1)
        func admits(_ owner: PoolOwner) -> Bool {
            RequestShares.refusal(of: owner, count: owners.count) { owners } == nil
        }
        #expect(admits(shop))
        owners.append(shop)
        #expect(!admits(shop) && admits(bank))
        owners += Array(repeating: bank, count: 384)
        #expect(!admits(bank) && !admits(blog) && admits(.admin))
    }

    @Test func `stacks take turns, and each one's requests stay in order`() {
        var waiting = Deque<PendingRequest>()
        for (ticket, owner) in [shop, shop, shop, bank, bank, .admin].enumerated() {
            let origin: RequestOrigin = .client(ticket: UInt64(ticket))
            waiting.append(PendingRequest(origin: origin, owner: owner, body: .bootstrap([]), failsAt: .zero))
        }
        var (shares, order) = (RequestShares(), [UInt64]())
        while case .client(let ticket)? = shares.next(from: &waiting)?.origin { order.append(ticket) }
        #expect(order == [0, 3, 5, 1, 4, 2])
    }
}
