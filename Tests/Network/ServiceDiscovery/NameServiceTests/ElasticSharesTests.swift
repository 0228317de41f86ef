import NameService
import Testing

@Suite struct ElasticSharesTests {
    /// Takes as many places as the container gets.
    private func flood(_ shares: inout ElasticShares, _ container: String, stack: String? = nil) -> Int {
        let caller = ElasticShares.Caller(container: container, stack: stack)
        var count = 0
        while shares.hasRoom(for: caller) {
            shares.add(1, for: caller)
            count += 1
        }
        return count
    }

    @Test func `a container that is alone gets half, and leaves hundreds to a neighbour in its stack`() {
        var shares = ElasticShares(places: 4096, guaranteed: 32)
        #expect(flood(&shares, "crawler") == 2048)
        #expect(flood(&shares, "mail") == 512)
    }

    @Test func `many flooding replicas leave their stack its guarantee, and other stacks hundreds`() {
        var shares = ElasticShares(places: 4096, guaranteed: 32)
        for replica in 0..<10 { _ = flood(&shares, "web\(replica)", stack: "shop") }
        #expect(flood(&shares, "db", stack: "shop") == 32)
        #expect(flood(&shares, "mail", stack: "blog") > 500)
    }

    @Test func `all containers together stay within the places and their guarantees`() {
        var shares = ElasticShares(places: 4096, guaranteed: 32)
        let counts = (0..<100).map { flood(&shares, "c\($0)", stack: "s\($0)") }
        #expect(counts.reduce(0, +) <= 4096 + 100 * 32 && counts.min() == 32)
        for (index, count) in counts.enumerated() {
            shares.add(-count, for: ElasticShares.Caller(container: "c\(index)", stack: "s\(index)"))
        }
        #expect(shares.isEmpty)
    }
}
