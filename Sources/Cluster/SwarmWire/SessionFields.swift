import Dispatching
import SwarmCore
import SwarmModel

// Sessions between agents and managers. Lists that have no order of their own are sorted, so that equal messages
// are equal bytes.

extension WireWriter {
    mutating func leaderClaim(_ claim: LeaderClaim) {
        number(claim.epoch)
        number(claim.term)
        text(claim.nodeID)
    }

    mutating func sessionID(_ session: SessionID) {
        leaderClaim(session.leader)
        number(session.number)
    }

    mutating func agentMessage(_ message: AgentMessage) throws(SwarmError) {
        switch message {
        case .open(let attempt, let held, let unanswered, _):
            byte(1)
            try optional(unanswered) { writer, claim throws(SwarmError) in writer.leaderClaim(claim) }
            number(attempt)
            try list(held.sorted { $0.key < $1.key }) { writer, item throws(SwarmError) in
                writer.assignmentKey(item.key)
                writer.word(item.value)
            }
        case .beat(let session, let version, _):
            byte(2)
            sessionID(session)
            number(version)
        case .resynchronize(let session):
            byte(3)
            sessionID(session)
        case .statuses(let session, let count, let statuses):
            byte(4)
            sessionID(session)
            number(count)
            try list(statuses.sorted { $0.key < $1.key }) { writer, item throws(SwarmError) in
                writer.text(item.key)
                try writer.object(item.value)
            }
        case .routesConfirmed(let position):
            byte(5)
            sessionID(position.session)
            number(position.version)
        case .renewLeases(let request):
            byte(6)
            leaseRequest(request)
        }
        if let level = message.featureLevel { number(UInt64(level.rawValue)) }
    }

    mutating func dispatchMessage(_ message: DispatchMessage) throws(SwarmError) {
        switch message {
        case .leader(let claim):
            byte(1)
            leaderClaim(claim)
        case .notLeader(let claim):
            byte(2)
            try optional(claim) { writer, claim throws(SwarmError) in writer.leaderClaim(claim) }
        case .update(let update):
            let changes = update.delta.endpointChanges
            byte(changes.isEmpty ? 3 : 9)
            try assignmentUpdate(update)
            if !changes.isEmpty { try list(changes) { writer, item throws(SwarmError) in try writer.object(item) } }
        case .beatAnswered(let session):
            byte(4)
            sessionID(session)
        case .acknowledged(let session, let count):
            byte(5)
            sessionID(session)
            number(count)
        case .sessionUnknown(let session):
            byte(6)
            sessionID(session)
        case .nodeUnknown(let claim):
            byte(7)
            leaderClaim(claim)
        case .confirmRoutes(let position):
            byte(8)
            sessionID(position.session)
            number(position.version)
        case .leasesRenewed(let request, let tasks):
            byte(10)
            leaseRequest(request)
            texts(tasks)
        }
    }

    private mutating func leaseRequest(_ request: LeaseRequest) {
        sessionID(request.session)
        word(UInt64(bitPattern: request.sentAt.nanoseconds))
    }

    private mutating func assignmentUpdate(_ update: AssignmentUpdate) throws(SwarmError) {
        sessionID(update.session)
        switch update.base {
        case .held(let attempt):
            byte(1)
            number(attempt)
        case .nothing: byte(2)
        case .version(let version):
            byte(3)
            number(version)
        }
        number(update.version)
        try list(update.delta.changed) { writer, item throws(SwarmError) in try writer.assignmentItem(item) }
        try list(update.delta.removed) { writer, key throws(SwarmError) in writer.assignmentKey(key) }
        flag(update.hasMore)
        texts(update.managers)
        texts(update.removed)
        texts(update.admitted)
    }

    private mutating func assignmentKey(_ key: AssignmentKey) {
        let (kind, id) =
            switch key {
            case .task(let id): (UInt8(1), id)
            case .network(let id): (2, id)
            case .secret(let id): (3, id)
            case .config(let id): (4, id)
            case .endpoints(let id): (5, id)
            }
        byte(kind)
        text(id)
    }

    private mutating func assignmentItem(_ item: AssignmentItem) throws(SwarmError) {
        switch item {
        case .task(let task):
            byte(1)
            try object(task)
        case .network(let network):
            byte(2)
            try object(network)
        case .secret(let secret):
            byte(3)
            try object(secret)
        case .config(let config):
            byte(4)
            try object(config)
        case .endpoints(let service):
            byte(5)
            try object(service)
        }
    }
}

extension WireReader {
    mutating func leaderClaim() throws(SwarmError) -> LeaderClaim {
        LeaderClaim(epoch: try number(), term: try number(), nodeID: try text())
    }

    mutating func sessionID() throws(SwarmError) -> SessionID {
        SessionID(leader: try leaderClaim(), number: try number())
    }

    mutating func agentMessage() throws(SwarmError) -> AgentMessage {
        let kind = try byte()
        switch kind {
        case 1:
            let unanswered = try optional { reader throws(SwarmError) in try reader.leaderClaim() }
            let attempt = try number()
            let held = try list(each: 10) { reader throws(SwarmError) in
                (try reader.assignmentKey(), try reader.word())
            }
            return .open(
                attempt: attempt, held: Dictionary(held) { _, last in last }, unanswered: unanswered,
                level: try featureLevel())
        case 2: return .beat(try sessionID(), version: try number(), level: try featureLevel())
        case 3: return .resynchronize(try sessionID())
        case 4:
            let session = try sessionID()
            let number = try number()
            let statuses = try list(each: 2) { reader throws(SwarmError) in
                (try reader.text(), try reader.object(TaskStatus.self))
            }
            return .statuses(session, number: number, Dictionary(statuses) { _, last in last })
        case 5: return .routesConfirmed(StreamPosition(session: try sessionID(), version: try number()))
        case 6: return .renewLeases(try leaseRequest())
        default: throw unknown("agent message \(kind)")
        }
    }

    private mutating func leaseRequest() throws(SwarmError) -> LeaseRequest {
        LeaseRequest(session: try sessionID(), sentAt: Instant(nanoseconds: Int64(bitPattern: try word())))
    }

    /// A level below the floor is kept, so that the leader can refuse its node.
    private mutating func featureLevel() throws(SwarmError) -> FeatureLevel {
        FeatureLevel(rawValue: UInt32(clamping: try number()))
    }

    mutating func dispatchMessage() throws(SwarmError) -> DispatchMessage {
        let kind = try byte()
        switch kind {
        case 1: return .leader(try leaderClaim())
        case 2: return .notLeader(try optional { reader throws(SwarmError) in try reader.leaderClaim() })
        case 3: return .update(try assignmentUpdate())
        case 4: return .beatAnswered(try sessionID())
        case 5: return .acknowledged(try sessionID(), number: try number())
        case 6: return .sessionUnknown(try sessionID())
        case 7: return .nodeUnknown(try leaderClaim())
        case 8: return .confirmRoutes(StreamPosition(session: try sessionID(), version: try number()))
        case 9:
            var update = try assignmentUpdate()
            update.delta.endpointChanges = try list { reader throws(SwarmError) in
                try reader.object(EndpointChanges.self)
            }
            return .update(update)
        case 10: return .leasesRenewed(try leaseRequest(), tasks: try texts())
        default: throw unknown("dispatch message \(kind)")
        }
    }

    private mutating func assignmentUpdate() throws(SwarmError) -> AssignmentUpdate {
        let session = try sessionID()
        let base: AssignmentUpdate.Base
        switch try byte() {
        case 1: base = .held(attempt: try number())
        case 2: base = .nothing
        case 3: base = .version(try number())
        case let other: throw unknown("base \(other)")
        }
        let version = try number()
        let changed = try list(each: 2) { reader throws(SwarmError) in try reader.assignmentItem() }
        let removed = try list(each: 2) { reader throws(SwarmError) in try reader.assignmentKey() }
        return AssignmentUpdate(
            session: session, base: base, version: version,
            delta: AssignmentDelta(changed: changed, removed: removed), hasMore: try flag(), managers: try texts(),
            removed: try texts(), admitted: try texts())
    }

    private mutating func assignmentKey() throws(SwarmError) -> AssignmentKey {
        switch try byte() {
        case 1: return .task(try text())
        case 2: return .network(try text())
        case 3: return .secret(try text())
        case 4: return .config(try text())
        case 5: return .endpoints(try text())
        case let other: throw unknown("assignment key \(other)")
        }
    }

    private mutating func assignmentItem() throws(SwarmError) -> AssignmentItem {
        switch try byte() {
        case 1: return .task(try object(SwarmTask.self))
        case 2: return .network(try object(Network.self))
        case 3: return .secret(try object(Secret.self))
        case 4: return .config(try object(Config.self))
        case 5: return .endpoints(try object(ServiceEndpoints.self))
        case let other: throw unknown("assignment item \(other)")
        }
    }
}
