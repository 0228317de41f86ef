import SwarmCore

/// Members are those whom managers have let in. Anybody with the gossip's key can make others up, and as long as
/// thousands of these are called in turn, nobody notices who falls silent.
extension MembershipMachine {
    /// - Parameter names: nil when nobody has said yet; then whoever speaks is a member.
    mutating func admit(only names: Set<NodeID>?, at now: Instant) -> [MembershipEffect] {
        let wasOpen = admitted == nil
        admitted = names
        if wasOpen {
            for id in records.keys.sorted() where !isAdmitted(id) { exclude(id) }
        }
        var effects: [MembershipEffect] = []
        // Their word may have been faster than the managers'.
        for (id, member) in strangers.sorted(by: { $0.key < $1.key }) where isAdmitted(id) {
            strangers[id] = nil
            guard records[id] == nil, admit(member, at: now) else { continue }
            queue.insert(Claim(subject: id, incarnation: member.incarnation, content: .alive(member.contact)))
            effects.append(.memberAlive(member))
        }
        return effects
    }

    /// These were removed from the cluster. Once forgotten, they are not learned again from a peer that remembers them.
    package mutating func expel(_ names: Set<NodeID>) {
        expelled = names
        strangers = strangers.filter { !names.contains($0.key) }
    }

    func isAdmitted(_ id: NodeID) -> Bool { admitted?.contains(id) ?? true }

    /// Remembers some, to let them in once they may be, and for the managers' log.
    mutating func refuse(_ stranger: Member) {
        statistics.refusedMembers += 1
        let isKnown = strangers[stranger.id] != nil
        guard stranger.isPresent, isKnown || strangers.count < MembershipConfiguration.strangersMax else { return }
        // A suspicion is left behind.
        strangers[stranger.id] = Member(
            id: stranger.id, contact: stranger.contact, incarnation: stranger.incarnation, status: .alive)
    }

    private mutating func exclude(_ id: NodeID) {
        guard let record = records.removeValue(forKey: id) else { return }
        present.removeInOrder(id)
        suspects.removeInOrder(id)
        departed.removeInOrder(id)
        refuse(record.member)
    }
}
