import NameService
import SwarmCore
import Testing

/// Plays the forwarding policy against scripted servers on virtual time.
private struct Servers {
    enum Behavior {
        case silent, unreachable
        /// A response code after so many milliseconds. Code 0 comes with the server's own address.
        case responds(UInt8, after: Int)
        case noData(after: Int)
        /// Truncates over UDP at once, and responds over TCP after so many milliseconds or not at all.
        case truncates(after: Int?)
        case losesFirstPacket
    }

    struct Result: Equatable {
        /// The response's address, or else its code.
        var answer: String
        var milliseconds: Int64
    }

    var behaviors: [Behavior]
    var options = ForwardingOptions()
    private(set) var sent: [UpstreamExchange.Action] = []
    private var health = [ServerHealth](repeating: ServerHealth(), count: 3)
    private var now = Instant.zero

    init(_ behaviors: Behavior..., options: String...) {
        (self.behaviors, self.options) = (behaviors, ForwardingOptions(options))
    }

    /// Runs one exchange to its end.
    mutating func resolve(type: UInt16 = Question.a) throws -> Result {
        var reader = MessageReader(query("db.example", type: type))
        let question = try reader.message().0.question
        let start = now
        let priorities = behaviors.indices.map { health[$0].priority(options, at: now) }
        var exchange = UpstreamExchange(priorities: priorities, options: options)
        var inFlight: [(due: Instant, sentAt: Instant, server: Int, bytes: [UInt8]?)] = []
        var results: [Result] = []
        var actions = exchange.advance(to: now)
        sent = []
        for _ in 0..<100 {
            for action in actions {
                switch action {
                case .sendUDP(let server), .sendTCP(let server):
                    if !sent.contains(.sendUDP(server: server)) { health[server].recordQuery(at: now) }
                    if let (delay, bytes) = respond(to: action, server, type) {
                        inFlight.append((now + .milliseconds(delay), now, server, bytes))
                    }
                    sent.append(action)
                case .deliver(let response, _):
                    let reply = response.flatMap { Reply($0.bytes) }
                    let answer = reply?.addresses.first ?? reply?.code.map { "\($0)" } ?? "none"
                    results.append(Result(answer: answer, milliseconds: (now - start).wholeNanoseconds / 1_000_000))
                }
            }
            guard let deadline = exchange.deadline else { break }
            inFlight.sort { $0.due < $1.due }
            if let next = inFlight.first, next.due <= deadline {
                inFlight.removeFirst()
                now = next.due
                let response = next.bytes.flatMap { UpstreamResponse($0, id: 0x1234, question: question) }
                if response != nil { health[next.server].recordResponse(after: now - next.sentAt) }
                actions = exchange.receive(response, from: next.server, at: now)
            } else {
                now = deadline
                actions = exchange.advance(to: now)
            }
        }
        #expect(exchange.deadline == nil)
        #expect(results.count == 1)
        return try #require(results.first)
    }

    private func respond(to action: UpstreamExchange.Action, _ server: Int, _ type: UInt16) -> (Int, [UInt8]?)? {
        func empty(_ flags: UInt16) -> [UInt8] { query("db.example", type: type, flags: 0x8180 | flags) }
        var positive = empty(0) + [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 192, 0, 2, UInt8(server + 1)]
        positive[7] = 1
        switch behaviors[server] {
        case .silent: return nil
        case .unreachable: return (0, nil)
        case .responds(let code, let delay): return (delay, code == 0 ? positive : empty(UInt16(code)))
        case .noData(let delay): return (delay, empty(0))
        case .losesFirstPacket: return sent.contains(action) ? (0, positive) : nil
        case .truncates(let delay):
            guard action == .sendTCP(server: server) else { return (0, empty(0x0200)) }
            return delay.map { ($0, positive) } ?? (0, nil)
        }
    }
}

private func result(_ answer: String, _ milliseconds: Int64) -> Servers.Result {
    Servers.Result(answer: answer, milliseconds: milliseconds)
}

@Suite struct UpstreamExchangeTests {
    @Test func `the fallback is not queried while the first server responds in time`() throws {
        var servers = Servers(.responds(3, after: 500), .responds(0, after: 0))
        #expect(try servers.resolve() == result("noSuchName", 500))
        #expect(servers.sent == [.sendUDP(server: 0)])
    }

    @Test(arguments: [30, 1000, 3500])
    func `a fallback's quick negative response does not beat a slow first server`(delay: Int) throws {
        for fallback in [Servers.Behavior.responds(3, after: 0), .noData(after: 0)] {
            var servers = Servers(.responds(0, after: delay), fallback)
            for _ in 0..<6 { #expect(try servers.resolve() == result("192.0.2.1", Int64(delay))) }
        }
    }

    @Test func `a slow first server that is known to be alive also beats a fallback's address`() throws {
        var servers = Servers(.responds(0, after: 1500), .responds(0, after: 0))
        #expect(try servers.resolve() == result("192.0.2.2", 800))
        #expect(try servers.resolve() == result("192.0.2.1", 1500))
    }

    @Test func `a dead first server costs less with each query and is used again when it returns`() throws {
        var servers = Servers(.silent, .responds(0, after: 0))
        let costs = try (0..<6).map { _ in try servers.resolve().milliseconds }
        #expect(costs == [800, 200, 200, 200, 50, 50])
        servers.behaviors[0] = .responds(0, after: 30)
        #expect(try servers.resolve() == result("192.0.2.1", 30))
        servers.behaviors[0] = .responds(0, after: 700)
        #expect(try servers.resolve() == result("192.0.2.1", 700))
    }

    @Test func `only the first negative response waits long for a dead server`() throws {
        var servers = Servers(.silent, .responds(3, after: 0))
        #expect(try servers.resolve() == result("noSuchName", 3750))
        #expect(try servers.resolve() == result("noSuchName", 200))
    }

    @Test func `a missing AAAA record does not wait for a dead server's timeout`() throws {
        var servers = Servers(.silent, .noData(after: 0))
        #expect(try servers.resolve(type: 28) == result("noError", 800))
    }

    @Test func `a server that ignores some names keeps its priority for others`() throws {
        var servers = Servers(.silent, .responds(3, after: 0))
        for _ in 0..<6 { _ = try servers.resolve() }
        servers.behaviors[0] = .responds(0, after: 150)
        #expect(try servers.resolve() == result("192.0.2.1", 150))
    }

    @Test func `the next server is queried at once after SERVFAIL, REFUSED or an ICMP error`() throws {
        for first in [Servers.Behavior.responds(2, after: 0), .responds(5, after: 0), .unreachable] {
            var servers = Servers(first, .unreachable, .responds(0, after: 10))
            #expect(try servers.resolve() == result("192.0.2.3", 10))
        }
    }

    @Test func `if every server fails the client gets the last error response`() throws {
        var servers = Servers(.responds(2, after: 0), .responds(5, after: 0), .unreachable)
        #expect(try servers.resolve() == result("refused", 0))
        servers = Servers(.silent)
        #expect(try servers.resolve() == result("none", 4000))
    }

    @Test func `a lost packet is repeated before the fallback's NXDOMAIN counts`() throws {
        var servers = Servers(.losesFirstPacket, .responds(3, after: 0))
        #expect(try servers.resolve() == result("192.0.2.1", 2000))
    }

    @Test func `a truncated response is repeated over TCP with the same server first`() throws {
        var servers = Servers(.truncates(after: 2000), .responds(0, after: 0))
        #expect(try servers.resolve() == result("192.0.2.1", 2000))
        #expect(servers.sent == [.sendUDP(server: 0), .sendTCP(server: 0)])
        servers = Servers(.truncates(after: nil), .responds(0, after: 0))
        #expect(try servers.resolve() == result("192.0.2.2", 0))
    }

    @Test func `timeout and attempts apply within the limits of the manual page`() throws {
        var servers = Servers(.silent, options: "timeout:1", "attempts:3")
        #expect(try servers.resolve() == result("none", 3000))
        #expect(servers.sent.count == 3)
        servers = Servers(.silent, options: "timeout:99", "attempts:99", "attempts:x", "")
        #expect(try servers.resolve() == result("none", 150_000))
        servers = Servers(.responds(0, after: 2500), .responds(0, after: 0), options: "timeout:3")
        #expect(try servers.resolve() == result("192.0.2.1", 2500))
        servers = Servers(.silent, .responds(3, after: 0), options: "timeout:1")
        #expect(try servers.resolve() == result("noSuchName", 750))
    }

    @Test func `use-vc sends queries over TCP`() throws {
        var servers = Servers(.responds(0, after: 0), options: "use-vc")
        _ = try servers.resolve()
        #expect(servers.sent == [.sendTCP(server: 0)])
    }

    @Test func `rotate starts each query at the next server`() {
        let orders = (0..<4).map { ForwardingOptions(["rotate"]).order(["a", "b", "c"], turn: $0).joined() }
        #expect(orders == ["abc", "bca", "cab", "abc"])
        #expect(ForwardingOptions().order(["a", "b"], turn: 1) == ["a", "b"])
    }

    @Test func `a response must match the query, and one that ends inside a record is truncated`() throws {
        var reader = MessageReader(query("db.example"))
        let question = try reader.message().0.question
        var cut = query("DB.example", flags: 0x8180) + [0xC0, 12, 0, 1]
        cut[7] = 1
        #expect(UpstreamResponse(cut, id: 0x1234, question: question)?.kind == .truncated)
        #expect(UpstreamResponse(cut, id: 1, question: question) == nil)
        #expect(UpstreamResponse(query("other.example", flags: 0x8180), id: 0x1234, question: question) == nil)
        #expect(UpstreamResponse([0x12, 0x34], id: 0x1234, question: question) == nil)
    }
}
