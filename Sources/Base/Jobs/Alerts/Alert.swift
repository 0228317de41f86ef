package import SwarmCore

/// One alert of a notification from Alertmanager's webhook.
package struct Alert: Sendable, Equatable, Codable {
    package static let maximumNotificationBytes = 1 << 20
    package static let maximumPerNotification = 500

    let firing: Firing
    /// Nil for an alert that is resolved.
    let input: AlertInput?

    /// Reads the body of a webhook request.
    package static func list(inNotification body: [UInt8]) throws(SwarmError) -> [Alert] {
        guard case .array(let items)? = (try? JSONValue(parsing: body))?["alerts"] else {
            throw SwarmError(
                .invalidArgument,
                "invalid notification: send a JSON object with the list \"alerts\", as Alertmanager's webhook does")
        }
        guard items.count <= maximumPerNotification else {
            throw SwarmError(
                .invalidArgument,
                "the notification has \(items.count) alerts, and the limit is \(maximumPerNotification): add labels "
                    + "to group_by in Alertmanager's route")
        }
        var alerts: [Alert] = []
        for item in items {
            do { alerts.append(try Alert(item)) } catch {
                throw SwarmError(
                    .invalidArgument, "invalid alert \(alerts.count + 1) of the notification: \(error.message)")
            }
        }
        return alerts
    }

    private init(_ json: JSONValue) throws(SwarmError) {
        guard let status = json["status"]?.text, status == "firing" || status == "resolved" else {
            throw SwarmError(.invalidArgument, "its status must be firing or resolved")
        }
        guard let labels = json["labels"], !labels.members.isEmpty, labels.members.allSatisfy({ $0.value.text != nil })
        else { throw SwarmError(.invalidArgument, "its labels must be an object with one or more strings") }
        let start: Timestamp = try Self.time("startsAt", of: json)
        let end: Timestamp? = status == "resolved" ? try Self.time("endsAt", of: json) : nil
        firing = Firing(labels: Packed.digest(of: ArraySlice(labels.sortedByKey.compact.utf8)), start: start, end: end)
        input = end == nil ? try AlertInput(json) : nil
    }

    private static func time(_ key: String, of json: JSONValue) throws(SwarmError) -> Timestamp {
        guard let text = json[key]?.text, let time = Timestamp(text) else {
            throw SwarmError(.invalidArgument, "its \(key) must be a time such as 2026-01-31T12:00:00Z")
        }
        return time
    }
}
