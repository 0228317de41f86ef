import Ports
import SwarmCore
import SwarmModel

@testable import SwarmNode

/// A standalone machine with a runtime and managers that answer at once, all on virtual time.
struct StandaloneBench {
    var machine = StandaloneMachine(subnet: AgentFacts.defaultLocalSubnet)
    var now = Instant(nanoseconds: 1_000_000_000)
    var effects: [StandaloneEffect] = []
    var answers: [UInt64: String] = [:]
    var started: [String] = []
    var removed: [String] = []
    var saved: [String: StandaloneContainer] = [:]
    /// What each finds in /etc/hosts.
    var hosts: [String: [String]] = [:]
    /// Why the kernel refuses, by container.
    var refusals: [String: String] = [:]
    var startFailures: [String: SwarmError] = [:]
    private var clock: Int64 = 1_800_000_000_000_000_000

    mutating func send(_ event: StandaloneEvent) {
        var queue = [event]
        while !queue.isEmpty {
            for effect in machine.receive(queue.removeFirst(), at: now) {
                effects.append(effect)
                switch effect {
                case .applyNetworking(let version):
                    queue.append(.networkApplied(version: version, failures: refusals, ports: [:]))
                case .start(let id, let lines):
                    hosts[id] = lines
                    started.append(id)
                    queue.append(.started(containerID: id, startFailures[id]))
                case .answer(let ticket, let error): answers[ticket] = error?.message ?? ""
                case .remove(let id):
                    removed.append(id)
                    queue.append(.removed(containerID: id))
                case .save(let id, let wishes): saved[id] = wishes
                case .setHosts(let id, let lines): hosts[id] = lines
                case .attach, .detach, .saveNetworks, .tell: break
                }
            }
        }
    }

    static func info(
        _ id: String, state: ContainerState = .created, _ change: (inout StandaloneContainer) -> Void
    ) -> ContainerInfo {
        var wishes = StandaloneContainer()
        change(&wishes)
        var request = ContainerRequest(id: id, name: "name-" + id, image: "busybox", spec: ContainerSpec())
        request.standalone = wishes
        var info = ContainerInfo(
            id: id, name: "name-" + id, image: "busybox", imageID: "", labels: [:], state: state,
            createdAt: .zero)
        info.request = request
        if state != .created { info.startedAt = Timestamp(nanoseconds: 1) }
        if state == .exited { (info.exitCode, info.finishedAt) = (1, Timestamp(nanoseconds: 2)) }
        return info
    }

    mutating func create(_ id: String, _ change: (inout StandaloneContainer) -> Void = { _ in }) {
        send(.created(Self.info(id, change)))
    }

    /// - Returns: the refusal, empty when it runs, nil while it waits.
    mutating func start(_ id: String) -> String? {
        let ticket = UInt64(answers.count + 1_000 + started.count)
        send(.start(containerID: id, ticket: ticket))
        return answers[ticket]
    }

    mutating func exit(_ id: String, code: Int = 0) {
        clock += 1
        send(.exited(containerID: id, code: code, at: Timestamp(nanoseconds: clock)))
    }

    /// Time goes on to the next deadline, if there is one within the bound.
    @discardableResult
    mutating func wait(_ bound: Duration = .seconds(3600)) -> Duration? {
        guard let next = machine.nextDeadline, next - now <= bound else { return nil }
        let pause = next - now
        now = max(now, next)
        send(.deadlineReached)
        return pause
    }

    static func bridge(_ wishes: inout StandaloneContainer) {
        wishes.endpoints = [StandaloneEndpoint(networkID: "", networkName: "bridge", isOverlay: false)]
    }
}
