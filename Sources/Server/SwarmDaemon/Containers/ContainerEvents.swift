import Logging
import Monitoring
import Ports
import SwarmCore
import SwarmNode

/// Publishes containers' events in Docker's form.
@NodeLoop
final class ContainerEvents {
    private let context: NodeContext
    /// Ends when all of the runtime's events so far are published.
    private var last: Task<Void, Never>?

    init(_ context: NodeContext) { self.context = context }

    nonisolated func publish(_ action: String, _ info: ContainerInfo, _ extra: [String: String] = [:]) {
        var attributes = info.shownLabels.merging(extra) { $1 }
        (attributes["name"], attributes["image"]) = (info.name, info.image)
        publish(action, id: info.id, attributes)
    }

    /// Keeps the runtime's order, however long looking up a container takes. The task ends when the event is out.
    func publish(_ event: ContainerEvent) -> Task<Void, Never> {
        let task = Task.detached { [earlier = last, runtime = context.runtime, logger = context.logger] in
            await earlier?.value
            guard let (id, action, extra) = Self.describe(event) else { return }
            let info = try? await runtime.inspect(id)
            if let entry = ContainerFailureLog.entry(for: event, name: info?.name) { logger.log(entry) }
            guard let info else { return self.publish(action, id: id, extra) }
            self.publish(action, info, extra)
        }
        last = task
        return task
    }

    private nonisolated func publish(_ action: String, id: String, _ attributes: [String: String]) {
        context.events.publish(
            SwarmEvent(
                type: "container", action: action, actorID: id, attributes: attributes, scope: "local",
                time: context.clock.timestamp()))
    }

    private nonisolated static func describe(_ event: ContainerEvent) -> (String, String, [String: String])? {
        switch event {
        case .started(let id, _): (id, "start", [:])
        case .exited(let id, let code, _, _, _): (id, "die", ["exitCode": String(code)])
        case .signalled(let id, let signal): (id, "kill", ["signal": String(signal)])
        case .execEnded(let id, let exec, let code): (id, "exec_die", ["execID": exec, "exitCode": String(code)])
        case .health(let id, let status, _): (id, "health_status: \(status.rawValue)", [:])
        case .mounts, .failedChecks, .runtimeRestarted: nil
        }
    }
}
