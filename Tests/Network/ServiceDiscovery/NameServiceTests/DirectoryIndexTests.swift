import NameService
import SwarmCore
import Testing

@Suite struct DirectoryIndexTests {
    private func randomDirectory(using generator: inout SeededGenerator) -> ServiceDirectory {
        var services: [ServiceRecord] = []
        for (number, name) in ["web", "api", "db"].enumerated() where generator.next() % 8 != 0 {
            let endpoints = (1...4).filter { _ in generator.next() % 4 != 0 }.map { slot in
                EndpointRecord(
                    address: address("10.0.1.\(number + 1)\(slot)"), taskName: "\(name).\(slot)",
                    containerName: "\(name).\(slot).t", containerID: "\(name)\(slot)", aliases: ["shared"])
            }
            let virtualIP = generator.next() % 2 == 0 ? address("10.0.1.\(number + 2)") : nil
            let aliases = generator.next() % 2 == 0 ? ["web", "shared"] : []
            services.append(ServiceRecord(name: name, aliases: aliases, virtualIP: virtualIP, endpoints: endpoints))
            let fallbacks = (1...4).filter { _ in generator.next() % 2 == 0 }.map { slot in
                EndpointRecord(
                    address: address("10.0.1.1\(number)\(slot)"), taskName: "\(name).\(slot)",
                    containerName: "\(name).\(slot).u", containerID: "", aliases: ["shared"],
                    fallbackRank: Int(generator.next() % 2))
            }
            services[services.count - 1].fallbacks = KeyedList(fallbacks)
            services[services.count - 1].stack = generator.next() % 4 == 0 ? "own" : nil
        }
        let solo = ContainerRecord(address: address("10.0.1.99"), names: ["solo", "db"])
        let zone = NetworkZone(
            id: "n", name: generator.next() % 16 == 0 ? "other" : "app", services: services,
            containers: generator.next() % 2 == 0 ? [solo] : [])
        return ServiceDirectory(networks: generator.next() % 16 == 0 ? [:] : ["n": zone])
    }

    /// The sorted records for each of a fixed list of queries; nil for a query that is forwarded.
    private func answers(_ index: DirectoryIndex) -> [[String]?] {
        let names = ["web", "tasks.web", "api.app", "db", "shared", "tasks.shared", "web.2", "3.api", "db4", "solo"]
        let pointers = [2, 12, 23, 99, 112].map { query("\($0).1.0.10.in-addr.arpa", type: Question.ptr) }
        var generator = SeededGenerator(seed: 1)
        var scope = ResolverScope(networks: ["n"])
        scope.stack = "own"
        let services = ["_80._tcp.web", "_80._tcp.tasks.shared"].map { query($0, type: Question.srv) }
        return (names.map { query($0) } + pointers + services).map { bytes in
            let resolution = ServiceResolver.resolve(bytes, isStream: true, in: index, scope: scope, using: &generator)
            guard case .answer(let answer) = resolution, let reply = Reply(answer) else { return nil }
            return (reply.addresses + reply.names).sorted()
        }
    }

    @Test func `an updated index responds like one that was built from scratch`() {
        var generator = SeededGenerator(seed: 7)
        var index = DirectoryIndex()
        for _ in 0..<300 {
            let directory = randomDirectory(using: &generator)
            index.update(to: directory)
            #expect(answers(index) == answers(DirectoryIndex(directory)))
        }
    }

    @Test func `an update reports whether a record changed`() {
        var index = DirectoryIndex(directory(replicas: 3))
        let changes = [3, 4, 4].map { index.update(to: directory(replicas: $0)) }
        #expect(changes == [false, true, false])
    }
}
