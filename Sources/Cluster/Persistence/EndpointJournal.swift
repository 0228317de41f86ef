import Dispatching
import SwarmCore
import SwarmModel

/// Numbers the rows of the agent's file that hold changes to a service's saved endpoints, and bounds them.
struct EndpointJournal {
    /// One change. Its number gives the order within its service.
    struct Row {
        let service: ObjectID
        let number: UInt64

        var key: String { "\(EndpointJournal.prefix)\(service)/\(number)" }
    }

    static let prefix: String = "changes/"
    /// A list is rewritten once its changes outnumber both this and its tasks.
    private static let smallestLimit: Int = 64

    private var sizes: [ObjectID: (rows: UInt64, tasks: Int)] = [:]

    func hasRoom(for changes: EndpointChanges, of service: ServiceEndpoints) -> Bool {
        (sizes[service.id]?.tasks ?? 0) + changes.count < max(Self.smallestLimit, service.endpoints.count)
    }

    mutating func append(_ changes: EndpointChanges) -> Row {
        let size: (rows: UInt64, tasks: Int) = sizes[changes.serviceID] ?? (0, 0)
        sizes[changes.serviceID] = (size.rows + 1, size.tasks + max(changes.count, 1))
        return Row(service: changes.serviceID, number: size.rows)
    }

    mutating func removeRows(of service: ObjectID) -> [Row] {
        (0..<(sizes.removeValue(forKey: service)?.rows ?? 0)).map { Row(service: service, number: $0) }
    }
}
