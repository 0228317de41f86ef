import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl stack logs`.
extension StackVerbs {
    static let logs = Command(
        "logs", "Fetch the logs of all services of a stack", usage: "[OPTIONS] STACK", arguments: .exactly(1),
        flags: LogFlags.shared + LogFlags.gathered
    ) { invocation in
        let (client, stack) = (invocation.client, invocation.arguments[0])
        let request = try LogRequest(invocation, wantsDetails: true)
        let relay = LogRelay(
            writer: TaskLogWriter(names: try await TaskNames.load(invocation), flags: invocation.flags),
            isRaw: false, console: invocation.console, lateNames: TaskNames.lookup(invocation))
        do {
            if let stream = try await request.open("/stacks/\(stack)/logs") {
                guard try await relay.run(stream, hasTerminal: false) else { throw CommandFailure("") }
                return
            }
        } catch let error as SwarmError where error.code == .notFound {
            throw CommandFailure(LogRequest.text(of: error))
        }
        // Docker Engine has one stream for each service.
        let services = try await client.services(filters: [label(stack)])
        guard !services.isEmpty else { throw CommandFailure("nothing found in stack: \(stack)") }
        let parameters = request.query
        let isComplete = try await withThrowingTaskGroup(of: Bool.self) { group in
            for service in services.sorted(by: { NaturalOrder.precedes($0.spec.name, $1.spec.name) }) {
                guard service.spec.taskTemplate.containerSpec?.tty != true else {
                    invocation.console.complain(
                        "service \(service.spec.name) writes to a terminal: see `swarmctl service logs --raw`"
                    )
                    continue
                }
                group.addTask {
                    let stream = try await client.stream(.get, "/services/\(service.id)/logs", parameters)
                    return try await relay.run(stream, hasTerminal: false)
                }
            }
            return try await group.reduce(true) { $0 && $1 }
        }
        if !isComplete { throw CommandFailure("") }
    }
}
