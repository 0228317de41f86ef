import APITypes
import SwarmModel
import Testing

@testable import Compose

/// Ports and routes that pass between services, judged by the list of a deployment's writes.
@Suite struct HandoverTests {
    private static let route: String = "traefik.enable=true, 'traefik.http.routers.web.rule=Host(`a.test`)'"
    private static let rollsBack: String = "deploy: {update_config: {failure_action: rollback}}"

    /// Takes services such as `a: ports: [80:80]`, without image and braces.
    private func stack(_ services: [String]) throws -> StackSpecs {
        let lines: [String] = services.map { "  \($0.prefix { $0 != ":" }): {image: x, \($0.drop { $0 != " " })}" }
        return try specs((["services:"] + lines).joined(separator: "\n"))
    }

    private func writes(
        from old: [String], to new: [String], prune: StackPlan.Prune = .services, waits: Bool = true
    ) throws -> String {
        let (state, wanted): (StackState, StackSpecs) = (VersionTests.deployed(try stack(old)), try stack(new))
        let plan: StackPlan = StackPlan(wanted, over: state, prune: prune)
        return RehearsalRequest(specs: wanted, plan: plan, over: state, awaitsAll: waits).steps.map { step in
            switch step {
            case .service(let spec):
                let ports: [String] = (spec.endpointSpec?.ports ?? []).map { ":\($0.publishedPort ?? 0)" }
                return spec.name.dropFirst(3) + ports.joined()
            case .remove(_, let name): return "-\(name.dropFirst(3))"
            case .wait: return "wait"
            default: return "other"
            }
        }.joined(separator: " ")
    }

    @Test(arguments: [
        (["b: ports: ['80:80']"], ["a: ports: ['80:80']", "b: "], "b a:80"),
        (["a: ports: ['80:80']"], ["a: ", "b: ports: ['80:80']"], "a b:80"),
        (["b: ports: ['80:80']"], ["a: ports: ['80:80'], depends_on: [b]", "b: "], "b a:80"),
        (["b: ports: ['80:80']"], ["a: ports: ['80:80']", "b: depends_on: [a]"], "b a:80 wait b"),
        (["b: ports: ['80:80']"], ["a: ports: ['80:80'], depends_on: [c]", "b: ", "c: "], "c wait b a:80"),
        (["b: ports: ['80:80']"], ["a: ports: ['80:80']", "b: depends_on: [c]", "c: "], "c wait b a:80"),
        (["b: ports: ['80:80']"], ["a: ports: ['80:80']", "b: deploy: {mode: global}"], "-b b a:80"),
        (["b: ports: ['80:80']", "i: "], ["a: ports: ['80:80'], depends_on: [c]", "c: "], "c wait -b a:80 wait -i"),
        (
            ["a: ports: ['80:80']", "b: ports: ['81:80']"], ["a: ports: ['81:80']", "b: ports: ['80:80']"],
            "a b:80 a:81"
        ),
        (["b: ports: ['80:80']"], ["a: ports: ['80:80']", "b: user: u, \(HandoverTests.rollsBack)"], "b a:80 b"),
        (["b: ports: ['80:80/udp']"], ["a: ports: ['80:80']", "b: "], "a:80 b"),
    ])
    func `a port is given up in the write before the one that takes it`(
        old: [String], new: [String], expected: String
    ) throws {
        #expect(try writes(from: old, to: new) == expected)
    }

    @Test(arguments: 0..<200)
    func `no write asks for a port that another service has, whatever moves and depends`(seed: Int) throws {
        var number: UInt64 = UInt64(seed) &* 0x9E37_79B9_7F4A_7C15
        func draw(_ count: Int) -> Int {
            number = number &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(number >> 33) % count
        }
        func file() -> [String] {
            var names: [String] = []
            for name in ["a", "b", "c", "d", "e"] where names.isEmpty || draw(5) > 0 {
                names.insert(name, at: draw(names.count + 1))
            }
            let owners: [Int] = (0..<4).map { _ in draw(names.count + 1) }
            return names.enumerated().map { index, name in
                let extra: String = draw(3) == 0 ? "user: u\(draw(2)), \(Self.rollsBack), " : ""
                let ports: [String] = owners.indices.filter { owners[$0] == index }.map { "'127.0.0.1:8\($0):80'" }
                let needs: [String] = names.prefix(index).filter { _ in draw(3) == 0 }.map {
                    "\($0): {condition: \(draw(2) == 0 ? "service_started" : "service_healthy")}"
                }
                return
                    "\(name): \(extra)"
                    + "ports: [\(ports.joined(separator: ","))], depends_on: {\(needs.joined(separator: ","))}"
            }
        }
        let (state, wanted): (StackState, StackSpecs) = (VersionTests.deployed(try stack(file())), try stack(file()))
        let plan: StackPlan = StackPlan(wanted, over: state, prune: .services)
        var live: [String: ServiceSpec] = Dictionary(
            uniqueKeysWithValues: state.services.map { ($0.spec.name, $0.spec) })
        for step in RehearsalRequest(specs: wanted, plan: plan, over: state, awaitsAll: seed % 2 == 0).steps {
            if case .remove(_, let name) = step { #expect(live.removeValue(forKey: name) != nil) }
            guard case .service(let spec) = step else { continue }
            try OptionValidation.check(spec, stored: [])
            live[spec.name] = spec
            let ports: [UInt32?] = live.values.flatMap { $0.endpointSpec?.ports ?? [] }.map(\.publishedPort)
            #expect(Set(ports).count == ports.count)
        }
        #expect(live == plan.services)
    }

    @Test func `a taker that waits for its giver's health is told of the gap`() throws {
        let state: StackState = VersionTests.deployed(try stack(["b: ports: ['80:80']"]))
        let wanted: StackSpecs = try stack([
            "a: ports: ['80:80'], depends_on: {b: {condition: service_healthy}}", "b: ",
        ])
        let order: DeploymentOrder = DeploymentOrder(
            wanted, StackPlan(wanted, over: state), over: state, awaitsAll: false)
        #expect(order.warnings.count == 1 && order.warnings.joined().contains("port 80/tcp from st_b only once b is"))
    }

    @Test func `a port that the swarm has chosen passes too, once it is freed`() throws {
        var state: StackState = VersionTests.deployed(try stack(["b: ports: ['80']"]))
        state.services[0].endpoint.ports = [PortConfig(targetPort: 80, publishedPort: 30000)]
        let wanted: StackSpecs = try stack(["a: ports: ['30000:80']", "b: "])
        let plan: StackPlan = StackPlan(wanted, over: state)
        let handover: PortHandover = try #require(PortHandover.all(in: plan, over: state).first)
        var giver: Service = state.services[0]
        giver.spec = try #require(plan.services["st_b"])
        #expect(handover.giver == "st_b" && handover.isStillHeld(by: giver))
        giver.endpoint.ports = nil
        #expect(!handover.isStillHeld(by: giver))
    }

    @Test(arguments: [1, 2])
    func `a network is pruned only after the rolling update that leaves it`(replicas: Int) throws {
        func file(_ network: String) throws -> StackSpecs {
            let service: String = "{image: x, networks: [\(network)], deploy: {replicas: \(replicas)}}"
            return try specs("services: {a: \(service)}\nnetworks: {\(network): {}}")
        }
        let (state, wanted): (StackState, StackSpecs) = (VersionTests.deployed(try file("m")), try file("n"))
        let plan: StackPlan = StackPlan(wanted, over: state, prune: .everything)
        let request: RehearsalRequest = RehearsalRequest(specs: wanted, plan: plan, over: state, awaitsAll: false)
        #expect(Array(request.steps.suffix(2)) == [.wait, .remove(kind: .network, name: "st_m")])
    }

    @Test func `a route stays with its service until a new one runs`() throws {
        let routed: String = "deploy: {labels: [\(Self.route)]}"
        let other: String = "deploy: {labels: [\(Self.route), traefik.http.routers.web.tls=true]}"
        #expect(try writes(from: ["a: " + routed], to: ["a: ", "b: depends_on: [a], " + routed]) == "b wait a")
        #expect(try writes(from: ["a: " + routed], to: ["a: ", "b: " + routed], waits: false) == "b a")
        #expect(try writes(from: ["a: " + routed], to: ["a: user: u", "b: " + routed]) == "a b")
        #expect(
            try writes(from: ["a: " + routed, "b: "], to: ["a: ", "b: depends_on: [c], " + routed, "c: "])
                == "c wait b a")
        #expect(try writes(from: ["a: " + routed, "b: "], to: ["a: ", "b: " + routed]) == "b a")
        #expect(try writes(from: ["a: " + routed], to: ["b: " + routed, "c: depends_on: [b]"]) == "b wait c wait -a")
        #expect(try writes(from: ["a: " + routed], to: ["b: " + other, "c: depends_on: [b]"]) == "b wait c -a")
    }
}
