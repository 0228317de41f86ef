import Events
import Ports

/// The log entries that a node writes about its own containers, whether they are tasks or not.
enum ContainerFailureLog {
    static func entry(for event: ContainerEvent, name: String?) -> LogEntry? {
        var entry: LogEntry
        switch event {
        case .exited(let id, let code, true, _, _):
            let fields = ["container.id": id, "exit_code": "\(code)"]
            entry = LogEntry(.warning, event: "container.oom", "container ran out of memory", fields)
        case .health(let id, .unhealthy, _):
            entry = LogEntry(.warning, event: "container.unhealthy", "container is unhealthy", ["container.id": id])
        default: return nil
        }
        entry.fields["container.name"] = name
        return entry
    }
}
