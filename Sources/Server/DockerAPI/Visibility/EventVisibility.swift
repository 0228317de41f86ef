import SwarmModel
import SwarmNode

/// The events that one caller receives, both from the history and live.
enum EventVisibility {
    /// Apply the client's filters to the result, or they would reveal what this hides.
    static func events(_ events: [SwarmEvent], for principal: Principal, on node: any ControlPlane) async
        -> [SwarmEvent]
    {
        var events = events
        if principal.isLimited {
            let visible = Visibility(principal, await node.snapshot())
            events = events.filter { includes($0, visible) }
        }
        return events.shown(to: principal)
    }

    private static func includes(_ event: SwarmEvent, _ visible: Visibility) -> Bool {
        switch event.type {
        case "node": return true
        case "container":
            // An image that was committed from a task passes the task's labels on to standalone containers.
            let labels = event.attributes
            guard let service = labels[Label.serviceID], labels[Label.taskName] == labels["name"] else { return false }
            // Workers know no services, and a container outlives its service.
            return visible.includesService(service) ?? visible.principal.owns(labels)
        default: return visible.principal.covers(stack: event.stack)
        }
    }
}
