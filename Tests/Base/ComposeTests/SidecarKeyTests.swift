import SwarmCore
import SwarmModel
import Testing

@testable import Compose

/// All errors of loading and translating a file.
func refusal(_ text: String) -> String {
    do { _ = try specs(text) } catch { return (error as? StackFileErrors)?.description ?? "another error" }
    return ""
}

struct SidecarKeyTests {
    private static let mode: String = "network_mode: 'service:vpn'"
    private static let option: String = "x-swarmd: {sidecar: {of: vpn}}"

    private func file(_ keys: String, others: String = "") -> String {
        "networks: {n: {}}\nservices:\n  vpn: {image: x, networks: [n]}\n  app: {image: x, \(keys)}\n  \(others)"
    }

    @Test(arguments: [mode, option, "deploy: {labels: {com.swarmd.sidecar.of: st_vpn}}"])
    func `a sidecar has no network and is created first`(keys: String) throws {
        let stack = try specs(file(keys + ", depends_on: {vpn: {condition: service_healthy}}"))
        #expect(stack.services[0].spec.options.sidecarOf == "vpn" && stack.services[0].spec.attachments.isEmpty)
        #expect(stack.networks.map(\.name) == ["st_n"] && stack.warnings.isEmpty)
        var rollout = StackRollout(stack, StackPlan(stack, over: StackState()), over: StackState(), awaitsAll: true)
        #expect(rollout.next() == ["app"])
        rollout.receive(.applied("app"))
        #expect(rollout.next() == ["vpn"])
        #expect(StackRemovalOrder.rounds(["st_app", "st_vpn"], Revision(1, of: stack)) == [["st_app"], ["st_vpn"]])
    }

    @Test(arguments: [
        ("ports: ['80:80']", "ports"), ("networks: [n]", "networks"), ("deploy: {replicas: 2}", "replicas"),
        ("deploy: {mode: global}", "mode"), ("deploy: {mode: replicated-job}", "mode"), ("scale: 2", "replicas"),
    ])
    func `own keys are refused, unless it keeps the behaviour of a deployed service`(keys: String, word: String) throws
    {
        let message = refusal(file("\(Self.option), \(keys)"))
        #expect(message.hasPrefix("stack.yml:4:") && message.contains(word))
        let stack = try specs(file("\(Self.mode), \(keys)"))
        #expect(!stack.services[0].spec.isSidecar && stack.warnings.map(\.path) == ["services.app.network_mode"])
        let state = Revision(1, of: try specs(file(Self.mode))).state
        let errors = SidecarTransition.errors(stack, over: state)
        #expect(errors.count == 1 && errors[0].contains("is deployed as a sidecar"))
        #expect(refusals(stack, over: StackState()).first?.contains("would start outside") == true)
        let ordinary = Revision(1, of: try specs(file(keys))).state
        #expect(refusals(stack, over: ordinary).first?.contains("would start outside") == true)
        var kept = stack
        _ = kept.keepBehavior(of: ordinary.services.map(\.spec))
        #expect(refusals(kept, over: ordinary).isEmpty)
    }

    private func refusals(_ stack: StackSpecs, over state: StackState) -> [String] {
        SidecarTransition.errors(stack, over: state)
    }

    @Test(arguments: [
        ("deploy: {replicas: 1}", 0), ("scale: 1", 0), ("deploy: {mode: replicated, replicas: 0}", 0),
        ("deploy: {endpoint_mode: vip, restart_policy: {condition: any}}", 0), ("deploy: {endpoint_mode: dnsrr}", 1),
        ("deploy: {placement: {max_replicas_per_node: 1, preferences: [{spread: node.labels.a}]}}", 2), (option, 0),
    ])
    func `usual settings leave a service in the network`(keys: String, warnings: Int) throws {
        let stack = try specs(file("\(Self.mode), \(keys)"))
        let app: ServiceSpec = stack.services[0].spec
        #expect(app.options.sidecarOf == "vpn" && app.options.sidecarIndependent && app.attachments.isEmpty)
        #expect(app.isStoppedSidecar == keys.contains("replicas: 0") && stack.warnings.count == warnings)
        #expect(refusals(stack, over: StackState()).isEmpty)
    }

    @Test(
        arguments: [
            ("'container:gate'", "container_name: gate", "b"), ("'service:b'", mode, "vpn"),
            ("'container:elsewhere'", "", nil), ("'service:missing'", "", nil),
            ("'service:b'", "network_mode: 'service:app'", nil), ("'service:b'", "network_mode: none", nil),
        ] as [(String, String, String?)])
    func `any form of the key joins the network or is refused`(value: String, other: String, partner: String?) throws {
        let stack = try specs(file("network_mode: \(value)", others: "b: {image: x, \(other)}"))
        #expect(stack.services[0].spec.options.sidecarOf == partner)
        #expect(refusals(stack, over: StackState()).isEmpty == (partner != nil))
    }

    @Test(arguments: [
        ("", "not a service of this stack"), ("b: {image: x, x-swarmd: {sidecar.of: app}}", "app -> b -> app"),
        ("b: {image: x, x-swarmd: {sidecar.of: vpn}}", "name its partner vpn"),
        ("b: {image: x, network_mode: none}", "host or none"),
    ])
    func `a partner must be an ordinary service`(other: String, reason: String) {
        #expect(refusal(file("x-swarmd: {sidecar.of: b}", others: other)).contains(reason))
    }

    @Test func `a deployed service stays what it is`() throws {
        let cases: [(String, StackPlan.Action?)] = [("", .replace), (Self.option, .update), (Self.mode, nil)]
        for (before, action) in cases {
            let state = Revision(1, of: try specs(file(before))).state
            var stack = try specs(file(Self.mode))
            #expect(StackPlan(stack, over: state).changes.first?.action == action)
            let warnings = stack.keepBehavior(of: state.services.map(\.spec))
            #expect(warnings.count { $0.message.contains("--apply-all-keys") } == (action == nil ? 0 : 1))
            #expect(StackPlan(stack, over: state, prune: .everything).changes.isEmpty)
        }
    }

    @Test func `a sidecar may wait for a service that needs its partner, unless it starts first`() throws {
        let other: String = "b: {image: x, \(Self.mode)}"
        let stack = try specs(file("\(Self.mode), depends_on: [b]", others: other))
        #expect(stack.servicesInOrder.last?.dependencies.map(\.service) == ["b"])
        let first = file("x-swarmd: {sidecar: {of: vpn, order: first}}, depends_on: [b]", others: other)
        #expect(refusal(first).contains("cycle"))
    }

    @Test func `a sidecar is awaited for each task of its partner`() throws {
        let service = Revision(1, of: try specs(file(Self.mode))).state.services[0]
        var partner = ServiceProgress()
        partner.wanted = 3
        #expect(ServiceProgress(service, tasks: [], current: [], lost: [], partner: partner).words == "0/3 running")
        let stopped = Revision(1, of: try specs(file(Self.mode + ", scale: 0"))).state.services[0]
        #expect(ServiceProgress(stopped, tasks: [], current: [], lost: [], partner: partner).isSettled)
        partner.isCompleted = true
        #expect(ServiceProgress(service, tasks: [], current: [], lost: [], partner: partner).isSettled)
    }
}
