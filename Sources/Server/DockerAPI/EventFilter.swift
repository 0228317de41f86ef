import SwarmModel
import SwarmNode

/// `GET /events?filters=…`, by Docker's rules.
enum EventFilter {
    static func matches(_ event: SwarmEvent, _ filters: [String: [String]]) -> Bool {
        filters.allSatisfy { key, values in
            switch key {
            case "type": return values.contains(event.type)
            case "event":
                // `exec_create` also means `exec_create: sh -c …`.
                return values.contains { event.action == $0 || event.action.hasPrefix($0 + ":") }
            case "scope": return values.contains(event.scope)
            case "label": return Lookup.matches(event.attributes, values)
            case "image": return !images(of: event).isDisjoint(with: values)
            default:
                // The beginning of an identifier or a name will do, whatever the event is about: `service=web` also
                // shows the containers of its tasks, `web.1.…`.
                let name = event.attributes["name"] ?? ""
                return values.contains { event.actorID.hasPrefix($0) || name.hasPrefix($0) }
            }
        }
    }

    /// What the event's image is called, with its tag and without; a container's is the one that it was made from.
    private static func images(of event: SwarmEvent) -> Set<String> {
        let name = event.attributes[event.type == "image" ? "name" : "image"] ?? ""
        let names = [event.actorID, name]
        return Set(names + names.compactMap { ImageReference($0)?.familiarName })
    }
}
