import Execution
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// What runs in the containers of a ``DrawnService``. The image's tag names the version and its fault.
///
/// Faults end when the world becomes calm. Every version takes its time to stop, as a database does.
struct SimulatedApplication {
    enum Behavior: String, CaseIterable { case good, missing, crashing, unready }

    /// The image's name.
    enum Program: String {
        case app, wiki, redis, postgres, rabbitmq

        /// The image declares it as a `VOLUME`.
        var dataPath: String? {
            switch self {
            case .app: nil
            case .wiki: "/var/www"
            case .redis: "/data"
            case .postgres: "/var/lib/postgresql/data"
            case .rabbitmq: "/var/lib/rabbitmq"
            }
        }

        var database: Database? { Database(rawValue: rawValue) }
    }

    let program: Program
    let version: String
    let behavior: Behavior

    var image: String { "\(program.rawValue):\(version)-\(behavior.rawValue)" }

    init(_ program: Program = .app, version: String, behavior: Behavior) {
        self.program = program
        self.version = version
        self.behavior = behavior
    }

    init?(image: String) {
        let parts: [String] = image.split { $0 == ":" || $0 == "-" }.map(String.init)
        guard parts.count == 3, let program = Program(rawValue: parts[0]), let behavior = Behavior(rawValue: parts[2])
        else { return nil }
        self.init(program, version: parts[1], behavior: behavior)
    }

    func start(_ id: String, on node: Int, in world: inout World) {
        let behavior: Behavior = world.isCalm ? .good : behavior
        world.nodes[node].containers[id]?.isReady = behavior != .unready
        if world.nodes[node].containers[id]?.assigned?.options.hasHealthProbe == true {
            world.becomeHealthy(id, on: node)
        }
        guard behavior == .crashing || world.nodes[node].containers[id]?.assigned?.jobIteration != nil else { return }
        let isOneOff: Bool = world.nodes[node].containers[id]?.assigned?.awaitsClient == true
        let delay: Int64 = world.milliseconds(isOneOff ? 2000...5000 : 100...1500)
        world.schedule(.finish(node: node, container: id, code: behavior == .crashing ? 1 : 0), after: delay)
    }

    /// Throws if a probe's path or a command belongs to another version.
    func checkVersion(of text: String) throws(Violation) {
        guard !text.hasSuffix(version) else { return }
        throw Violation(text: "a container of \(version) is given \"\(text)\", which belongs to another version")
    }

    static func follow(_ change: ProbeChange, on node: Int, in world: inout World) throws(Violation) {
        switch change {
        case .remove(let task): world.nodes[node].probedTasks.remove(task)
        case .set(let task, let target, _):
            guard case .container(let id, _, _) = target.location,
                let application = world.nodes[node].containers[id]?.application
            else { return }
            for check in target.settings.checks {
                if case .http(let request) = check { try application.checkVersion(of: request.path) }
                if case .command(let command) = check { try application.checkVersion(of: command) }
            }
            world.nodes[node].probedTasks.insert(task)
            let delay: Int64 = world.milliseconds(20...600)
            world.schedule(.probe(node: node, container: id), after: delay)
        }
    }

    /// A version that is not ready listens only on loopback, which holds it back also where it has no probe.
    static func follow(_ watch: PortWatch?, of task: ObjectID, on node: Int, in world: inout World) {
        // Without published ports it listens nowhere, and its wait for the other tasks' ports ends.
        if watch?.search?.wait != nil {
            let end: TaskEvent = .ownPorts([], hasWaited: true)
            world.schedule(
                .event(node: node, boot: world.nodes[node].boot, .agent(.task(task, end))), after: 50_000_000)
        }
        guard let watch, watch.search == nil, let container = world.nodes[node].containers[watch.containerID],
            container.application != nil
        else { return }
        let address: String = container.isReady || !watch.isStarting ? "0.0.0.0" : "127.0.0.1"
        let found: Listeners = watch.listeners(among: watch.ports.keys.map { BoundSocket(address, $0) }, isLate: true)
        world.schedule(
            .event(node: node, boot: world.nodes[node].boot, .agent(.task(task, .listeners(found)))), after: 50_000_000)
    }

    static func answerProbe(of id: String, on node: Int, in world: inout World) throws(Violation) {
        guard let container = world.nodes[node].containers[id], world.nodes[node].probedTasks.contains(container.task)
        else { return }
        // Waiting events may end the probe.
        guard world.nodes[node].pausedUntil < world.now, world.nodes[node].arrived.isEmpty else {
            return world.schedule(.probe(node: node, container: id), after: 100_000_000)
        }
        try world.step(node, .agent(.task(container.task, .readiness(isReady: container.isReady))))
    }
}
