import NameService
import SwarmCore
import Testing

/// The names of tasks that do not serve.
@Suite struct FallbackTests {
    private var zones: [String: NetworkZone] = [:]
    private var caller: String?

    /// The network `front` is dual-stack, and comes before `back`.
    init() throws {
        let mapping: IPv6Mapping = IPv6Mapping(
            ipv4: try #require(IPv4Subnet("10.0.1.0/24")), ipv6: try #require(IPv6Subnet("fd00:1::/64")))
        zones["front"] = NetworkZone(id: "front", name: "front", ipv6: mapping)
        zones["back"] = NetworkZone(id: "back", name: "back")
    }

    /// The task has the address 10.0.1.`host`, and serves if it has no rank.
    private static func task(_ name: String, _ host: Int, rank: Int?, hostname: String = "member") -> EndpointRecord {
        EndpointRecord(
            address: address("10.0.1.\(host)"), taskName: name, containerName: "\(name).t\(host)",
            containerID: "c0ffee0000\(host)aaaa", aliases: [hostname], fallbackRank: rank)
    }

    private mutating func put(
        _ name: String, on network: String = "front", stack: String? = nil, aliases: [String] = [],
        _ tasks: [EndpointRecord]
    ) {
        var service: ServiceRecord = ServiceRecord(
            name: name, aliases: aliases, endpoints: tasks.filter { $0.fallbackRank == nil })
        (service.stack, service.fallbacks) = (stack, KeyedList(tasks.filter { $0.fallbackRank != nil }))
        zones[network]?.services.put(service)
    }

    /// Nil if the query is forwarded.
    private func response(_ name: String, _ type: UInt16 = Question.a, stack: String? = nil) -> [UInt8]? {
        var scope: ResolverScope = ResolverScope(networks: ["front", "back"])
        scope.stack = stack
        scope.serviceID = caller
        var generator: SeededGenerator = SeededGenerator(seed: 1)
        let resolution: Resolution = ServiceResolver.resolve(
            query(name, type: type), isStream: false, in: DirectoryIndex(ServiceDirectory(networks: zones)),
            scope: scope, using: &generator)
        guard case .answer(let bytes) = resolution else { return nil }
        return bytes
    }

    private func addresses(_ name: String, stack: String? = nil) -> [String]? {
        response(name, stack: stack).flatMap(Reply.init)?.addresses.sorted()
    }

    @Test mutating func `only the service's own name leaves out a task that does not listen, and only for others`() {
        var service = ServiceRecord(name: "db", endpoints: [1, 2].map { Self.task("db.\($0)", 10 + $0, rank: nil) })
        service.waiting = [address("10.0.1.12")]
        zones["front"]?.services.put(service)
        let both: [String] = ["10.0.1.11", "10.0.1.12"]
        #expect(addresses("db") == ["10.0.1.11"] && addresses("tasks.db") == both && addresses("db.2") == ["10.0.1.12"])
        caller = "db"
        #expect(addresses("db") == both)
    }

    private func answerCount(_ name: String, _ type: UInt16) -> Int? { response(name, type).map { Int($0[7]) } }

    @Test(arguments: ["db.1", "1.db", "db.1.front", "db.1.t11", "db.1.t11.front", "member", "c0ffee000011"])
    mutating func `a task has its own names before it serves`(name: String) {
        put("db", [Self.task("db.1", 11, rank: 1)])
        #expect(addresses(name) == ["10.0.1.11"])
        #expect(answerCount(name, Question.aaaa) == 1)
    }

    @Test mutating func `it has a reverse record, but is in none of its service's records`() {
        put("db", [Self.task("db.1", 11, rank: 1)])
        let pointer: Reply? = response("11.1.0.10.in-addr.arpa", Question.ptr).flatMap(Reply.init)
        #expect(pointer?.names == ["db.1.t11.front."])
        for name in ["db", "tasks.db"] {
            #expect(addresses(name) == [])
            #expect(answerCount(name, Question.aaaa) == 0)
            #expect(answerCount("_80._tcp." + name, Question.srv) == 0)
        }
    }

    @Test(arguments: ["db.1", "member"], ["front", "back"])
    mutating func `a shared name leads to the serving tasks, or else to the lowest rank`(name: String, other: String) {
        put("db", [Self.task("db.1", 11, rank: 2), Self.task("db.1", 12, rank: 2), Self.task("db.1", 13, rank: 3)])
        #expect(addresses(name) == ["10.0.1.11", "10.0.1.12"])
        put("second", on: other, [Self.task("db.1", 14, rank: 1)])
        #expect(addresses(name) == ["10.0.1.14"])
        put("third", on: other, [Self.task("db.1", 15, rank: nil)])
        #expect(addresses(name) == ["10.0.1.15"])
        #expect(addresses("db.1.t13") == ["10.0.1.13"])
    }

    @Test(arguments: ["cache", "redis", "tasks.cache", "cache.back"], [nil, "own"] as [String?])
    mutating func `a host name hides no service, even one without tasks`(name: String, stack: String?) {
        put("own_db", stack: "own", [Self.task("own_db.1", 11, rank: 1, hostname: name)])
        put("cache", on: "back", aliases: ["redis"], [])
        #expect(addresses(name, stack: stack) == [])
    }

    @Test mutating func `a stack's starting member hides another stack's serving one, within that stack`() {
        put("own_db", on: "back", stack: "own", [Self.task("own_db.1", 11, rank: 1)])
        put("other_db", stack: "other", [Self.task("other_db.1", 12, rank: nil)])
        #expect(addresses("member", stack: "own") == ["10.0.1.11"])
        for stack in [nil, "other", "third"] { #expect(addresses("member", stack: stack) == ["10.0.1.12"]) }
    }

    @Test mutating func `an empty slot is denied here, with no record that would let a client cache that`() {
        put("db", aliases: ["com"], [])
        zones["front"]?.services[id: "db"]?.slotHostnames = ["db-2"]
        for name in ["db.2", "DB.200", "2.db", "DB-2"] {
            #expect(response(name).flatMap(Reply.init)?.code == .noSuchName)
            #expect(response(name)?.count == query(name).count)
        }
        for name in ["db-3", "other.2", "2.com", "163.db", "www.db", "db.2.example"] { #expect(response(name) == nil) }
    }
}
