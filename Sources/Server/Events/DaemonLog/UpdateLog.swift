import SwarmCore
import SwarmModel

/// The log entries for a service's updates, canary steps and rollbacks.
enum UpdateLog {
    private typealias Event = (level: LogEntry.Level, name: String, message: String)

    static func entries(from old: Service, to new: Service) -> [LogEntry] {
        guard let status = new.updateStatus, status != old.updateStatus else { return [] }
        let isNewState = status.state != old.updateStatus?.state || status.startedAt != old.updateStatus?.startedAt
        let isNewMessage = status.message != old.updateStatus?.message
        var events: [Event] = []
        if isNewState, let event = event(for: status.state) { events.append(event) }
        if status.describesCanary {
            if isNewState || isNewMessage { events.append((.info, "canary.step", "canary progressed")) }
        } else if old.canary?.isPromoted == false, new.canary?.isPromoted == true {
            events.append((.info, "canary.promoted", "canary was promoted"))
        } else if !isNewState, isNewMessage, status.isInProgress {
            events.append((.info, "update.status", "update status changed"))
        }
        var fields = ["service.id": new.id, "service.name": new.spec.name]
        fields["image"] = new.spec.taskTemplate.containerSpec?.image.map(Redaction.image)
        // The message may quote the error of a task of either version.
        let versions = [old.spec, new.spec, new.previousSpec].compactMap { $0?.taskTemplate }
        fields["status"] = status.message.map { Redaction.error($0, of: versions) }
        return events.map { LogEntry($0.level, event: $0.name, $0.message, fields) }
    }

    private static func event(for state: String?) -> Event? {
        switch state {
        case "updating": (.info, "update.started", "update started")
        case "paused": (.warning, "update.paused", "update paused")
        case "completed": (.info, "update.completed", "update completed")
        case "rollback_started": (.warning, "rollback.started", "rollback started")
        case "rollback_paused": (.warning, "rollback.paused", "rollback paused")
        case "rollback_completed": (.info, "rollback.completed", "rollback completed")
        default: nil
        }
    }
}
