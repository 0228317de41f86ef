import Dispatching
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension PeerField where Value == [String] {
    /// From the leader: the kinds among ``UnusedResources/kinds`` of which the swarm has no resource.
    fileprivate static let unusedKinds: PeerField = PeerField("unused-kinds")
}

/// Tells workers which features the swarm does not use, so that a new leader is not asked about them by every node.
///
/// The first update of a session carries the list. Heartbeat answers repeat it while any kind is in use, for a node
/// that has missed the notification. A kind counts as used unless the leader lists it.
struct UnusedResources: Sendable {
    private static let kinds: [String] = [ImagePolicy.kind, PeerRecord.kind, PeerCrossSignature.kind]

    private var session: SessionID?
    private var unused: Set<String> = []

    static func annotate(_ message: PeerMessage, from store: @autoclosure () -> ObjectStore) -> PeerMessage {
        guard let (_, isFirst) = carrier(message) else { return message }
        let store: ObjectStore = store()
        let unused: [String] = kinds.filter { store.resources(ofKind: $0).isEmpty }
        guard isFirst || unused != kinds else { return message }
        return (try? message.setting(.unusedKinds, to: unused)) ?? message
    }

    /// The transport accepts these messages only from managers. They may be reordered, so a list only shrinks.
    mutating func receive(_ event: NodeEvent) {
        guard case .peer(let message, _) = event, let (id, isFirst) = Self.carrier(message),
            let listed = try? message.fields.value(of: .unusedKinds)
        else { return }
        if id == session {
            unused.formIntersection(listed)
        } else if isFirst {
            (session, unused) = (id, Set(listed))
        }
    }

    func contains(_ kinds: [String], in session: SessionID?) -> Bool {
        session == self.session && unused.isSuperset(of: kinds)
    }

    private static func carrier(_ message: PeerMessage) -> (session: SessionID, isFirst: Bool)? {
        switch message.withoutFields {
        case .toAgent(.update(let update)): if case .held = update.base { (update.session, true) } else { nil }
        case .toAgent(.beatAnswered(let session)): (session, false)
        default: nil
        }
    }
}
