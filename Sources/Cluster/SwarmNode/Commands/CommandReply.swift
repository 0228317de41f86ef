package import SwarmModel

/// The leader's reply to a ``LeaderCommand``. Released managers expect its content as the ID of a created object.
package enum CommandReply: Sendable, Equatable {
    case done
    /// The affected runs of the first job. `overflow` explains that alerts must be sent again.
    case runs([UInt64], overflow: String?)
    /// The operation on volumes that has begun.
    case operation(ObjectID)

    init(_ response: ControlResponse, to command: LeaderCommand) {
        switch (command, response) {
        case (.job, .created(let list, let warnings)):
            self = .runs(list.split(separator: ",").compactMap { UInt64($0) }, overflow: warnings.first)
        case (.volume, .created(let id, _)) where !id.isEmpty: self = .operation(id)
        default: self = .done
        }
    }

    var response: ControlResponse {
        switch self {
        case .done: .done
        case .runs(let numbers, let overflow):
            .created(numbers.map { String($0) }.joined(separator: ","), warnings: overflow.map { [$0] } ?? [])
        case .operation(let id): .created(id)
        }
    }
}
