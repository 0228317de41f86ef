import NameService
import SwarmCore
import Testing

/// Stacks, SRV records and IPv6.
@Suite struct DiscoveryTests {
    private var zones: [String: NetworkZone] = [:]

    /// `shared` has the services `aa_db` and `zz_db`, and `zz` has `zz_db` alone. Only `shared` is dual-stack.
    init() throws {
        let mapping = IPv6Mapping(
            ipv4: try #require(IPv4Subnet("10.0.1.0/24")), ipv6: try #require(IPv6Subnet("fd00:1::/64")))
        let shared = [Self.database(of: "aa", at: "10.0.1.10"), Self.database(of: "zz", at: "10.0.1.20")]
        zones["shared"] = NetworkZone(id: "shared", name: "shared", ipv6: mapping, services: shared)
        zones["zz"] = NetworkZone(id: "zz", name: "zz_own", services: [Self.database(of: "zz", at: "10.0.2.20")])
    }

    /// The tasks have the addresses after the virtual IP.
    private static func database(of stack: String, at virtualIP: String, replicas: Int = 2) -> ServiceRecord {
        let endpoints = (0..<replicas).map { index in
            EndpointRecord(
                address: address(virtualIP).advanced(by: index + 1), taskName: "\(stack)_db.\(index + 1)",
                containerName: "\(stack)_db.\(index + 1).t", containerID: "", aliases: ["host\(index + 1)"])
        }
        var service = ServiceRecord(
            name: "\(stack)_db", aliases: ["db"], virtualIP: address(virtualIP), endpoints: endpoints)
        service.stack = stack
        service.ports = [
            PortRecord(name: "SQL", transport: "tcp", number: 5432), PortRecord(transport: "tcp", number: 53),
            PortRecord(name: "dns", transport: "udp", number: 53),
        ]
        return service
    }

    /// Nil if the query is forwarded.
    private func ask(
        _ name: String, _ type: UInt16 = Question.a, stack: String? = "zz", on networks: [String] = ["shared"],
        isStream: Bool = false
    ) -> Response? {
        var scope = ResolverScope(networks: networks)
        scope.stack = stack
        var generator = SeededGenerator(seed: 1)
        let resolution = ServiceResolver.resolve(
            query(name, type: type), isStream: isStream, in: DirectoryIndex(ServiceDirectory(networks: zones)),
            scope: scope, using: &generator)
        guard case .answer(let bytes) = resolution else { return nil }
        return Response(bytes)
    }

    @Test func `a short name on a shared network is that of the caller's stack`() {
        #expect(ask("db")?.answers == ["A 10.0.1.20"])
        #expect(ask("db", stack: "aa")?.answers == ["A 10.0.1.10"])
        #expect(ask("db.shared")?.answers == ["A 10.0.1.20"])
        #expect(ask("tasks.db")?.answers == ["A 10.0.1.21", "A 10.0.1.22"])
        #expect(ask("host1")?.answers == ["A 10.0.1.21"])
        #expect(ask("aa_db")?.answers == ["A 10.0.1.10"])
    }

    @Test(arguments: [nil, "other"])
    func `a caller whose stack lacks the name gets all services that have it`(stack: String?) {
        #expect(ask("db", stack: stack)?.answers == ["A 10.0.1.10", "A 10.0.1.20"])
    }

    @Test mutating func `the caller's stack on a later network hides another stack on the first`() {
        zones["shared"]?.services.remove(id: "zz_db")
        #expect(ask("db", on: ["shared", "zz"])?.answers == ["A 10.0.2.20"])
        #expect(ask("db.shared", on: ["shared", "zz"])?.answers == ["A 10.0.1.10"])
    }

    @Test mutating func `a service without tasks still hides the other stack's`() {
        zones["shared"]?.services.put(Self.database(of: "zz", at: "10.0.1.20", replicas: 0))
        #expect(ask("tasks.db")?.answers == [])
    }

    @Test mutating func `a service that an alias hides is found with its network's name`() {
        zones["shared"]?.services.put(ServiceRecord(name: "db", virtualIP: address("10.0.1.30")))
        #expect(ask("db")?.answers == ["A 10.0.1.20"])
        #expect(ask("db.shared")?.answers == ["A 10.0.1.30"])
    }

    @Test(arguments: [
        ("_sql._tcp.db", ["5432 zz_db.shared."]), ("_SQL._TCP.DB.shared", ["5432 zz_db.shared."]),
        ("_dns._udp.aa_db", ["53 aa_db.shared."]), ("_9187._tcp.db", ["9187 zz_db.shared."]),
        ("_sql._tcp.tasks.db", ["5432 zz_db.1.t.shared.", "5432 zz_db.2.t.shared."]),
        ("db", ["53 zz_db.shared.", "5432 zz_db.shared."]),
        (
            "tasks.db",
            ["53 zz_db.1.t.shared.", "53 zz_db.2.t.shared.", "5432 zz_db.1.t.shared.", "5432 zz_db.2.t.shared."]
        ),
        ("zz_db.1", []),
    ])
    func `SRV records name ports and targets`(name: String, expected: [String]) throws {
        let response = try #require(ask(name, Question.srv))
        #expect(response.code == .noError)
        #expect(response.answers == expected.map { "SRV 0 1 " + $0 })
    }

    @Test(arguments: ["db", "tasks.db"])
    func `the additional records are what the targets resolve to`(name: String) throws {
        let response = try #require(ask(name, Question.srv))
        let targets = Set(response.answers.compactMap { $0.split(separator: " ").last.map(String.init) })
        let resolved = targets.flatMap { target in
            [Question.a, Question.aaaa].flatMap { ask(target, $0)?.answers ?? [] }.map { "\(target) \($0)" }
        }
        #expect(resolved.count == 2 * targets.count)
        #expect(response.additional == resolved.sorted())
    }

    @Test mutating func `without a virtual IP the targets are the tasks`() {
        zones["shared"]?.services[id: "zz_db"]?.virtualIP = nil
        #expect(ask("_sql._tcp.db", Question.srv)?.answers == ask("_sql._tcp.tasks.db", Question.srv)?.answers)
        #expect(ask("_sql._tcp.db", Question.srv)?.answers.count == 2)
    }

    @Test(arguments: ["_nope._tcp.db", "_sql._udp.db", "_0._tcp.db", "_65536._tcp.db", "_080._tcp.tasks.db"])
    func `a port that the service lacks does not exist`(name: String) {
        #expect(ask(name, Question.srv)?.code == .noSuchName)
    }

    @Test mutating func `other domains' SRV queries are forwarded, also when the domain is an alias`() {
        zones["shared"]?.services[id: "zz_db"]?.aliases = ["example.com"]
        #expect(ask("_ldap._tcp.example.org", Question.srv) == nil)
        #expect(ask("_ldap._tcp.example.com", Question.srv) == nil)
    }

    @Test mutating func `only missing SRV records truncate a response, and TCP has them all`() throws {
        zones["shared"]?.services.put(Self.database(of: "zz", at: "10.0.1.20", replicas: 11))
        let fitting = try #require(ask("_sql._tcp.tasks.db", Question.srv))
        #expect(!fitting.isTruncated && fitting.answers.count == 11 && fitting.additional.count < 11)
        zones["shared"]?.services.put(Self.database(of: "zz", at: "10.0.1.20", replicas: 200))
        #expect(ask("_sql._tcp.tasks.db", Question.srv)?.isTruncated == true)
        let whole = try #require(ask("_sql._tcp.tasks.db", Question.srv, isStream: true))
        #expect(!whole.isTruncated && whole.answers.count == 200 && whole.additional.count == 400)
    }

    @Test mutating func `a target that a pointer cannot reach gets no additional record`() throws {
        zones["zz"]?.services.put(Self.database(of: "zz", at: "10.0.2.20", replicas: 600))
        let response = try #require(ask("_sql._tcp.tasks.db", Question.srv, on: ["zz"], isStream: true))
        #expect(response.answers.count == 600 && response.additional.count < 600)
        let first = try #require(response.additional.first?.split(separator: " "))
        #expect(ask(String(first[0]), on: ["zz"])?.answers == ["A \(first[2])"])
    }

    @Test func `only a dual-stack network has AAAA records`() throws {
        #expect(ask("db", Question.aaaa)?.answers == ["AAAA fd00:1::14"])
        #expect(ask("tasks.db", Question.aaaa)?.answers == ["AAAA fd00:1::15", "AAAA fd00:1::16"])
        #expect(ask("db", Question.any)?.answers == ["A 10.0.1.20", "AAAA fd00:1::14"])
        let empty = try #require(ask("db", Question.aaaa, on: ["zz"]))
        #expect(empty.code == .noError && empty.answers.isEmpty)
    }

    @Test mutating func `endpoints outside the swarm and their virtual IP have no AAAA records`() {
        zones["shared"]?.services[id: "zz_db"]?.isIPv4Only = true
        zones["shared"]?.services[id: "zz_db"]?.endpoints[0].address = address("192.0.2.7")
        #expect(ask("db", Question.aaaa)?.answers == [])
        #expect(ask("zz_db.1", Question.aaaa)?.answers == [])
        #expect(ask("_sql._tcp.db", Question.srv)?.additional == ["zz_db.shared. A 10.0.1.20"])
    }

    @Test(arguments: [
        ("fd00:1::14", "zz_db.shared."), ("fd00:1::b", "aa_db.1.t.shared."), ("fd00:1::114", nil), ("fd00:2::14", nil),
    ])
    func `IPv6 addresses have PTR records`(text: String, expected: String?) throws {
        let digits = try #require(IPv6Address(text)).bytes.flatMap { [$0 >> 4, $0 & 15] }
        let name = digits.reversed().map { String($0, radix: 16, uppercase: true) + "." }.joined() + "ip6.arpa"
        #expect(ask(name, Question.ptr)?.answers == expected.map { ["PTR " + $0] })
    }
}

/// A response to a query without EDNS, with its records as sorted text.
private struct Response: Equatable {
    var code: ResponseCode?
    var isTruncated: Bool
    var answers: [String]
    /// These start with their owner's name.
    var additional: [String]

    init?(_ bytes: [UInt8]) {
        var reader = MessageReader(bytes)
        guard let (message, records) = try? reader.message() else { return nil }
        func number(at offset: Int) -> Int { Int(bytes[offset]) << 8 | Int(bytes[offset + 1]) }
        func name(at offset: Int) -> String {
            let length = Int(bytes[offset])
            guard length > 0 else { return "" }
            guard length < 0xC0 else { return name(at: number(at: offset) & 0x3FFF) }
            return String(decoding: bytes[(offset + 1)...(offset + length)], as: UTF8.self) + "."
                + name(at: offset + 1 + length)
        }
        func text(_ record: Record) -> String {
            let start = record.dataOffset
            let data = bytes[start..<(start + record.dataLength)]
            switch record.type {
            case Question.a: return "A " + data.map { String($0) }.joined(separator: ".")
            case Question.aaaa: return "AAAA " + (IPv6Address(bytes: data)?.description ?? "")
            case Question.ptr: return "PTR " + name(at: start)
            default:
                return "SRV \(number(at: start)) \(number(at: start + 2)) \(number(at: start + 4)) "
                    + name(at: start + 6)
            }
        }
        (code, isTruncated) = (message.code, message.isTruncated)
        answers = records.prefix(number(at: 6)).map(text).sorted()
        additional = records.dropFirst(number(at: 6)).map { name(at: $0.dataOffset - 12) + " " + text($0) }.sorted()
    }
}
