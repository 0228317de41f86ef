import SwarmCore
import Testing

@testable import Consensus

/// Numbers that no honest member sends: they change nothing, and above all stop nobody.
@Suite struct AbsurdNumberTests {
    private func follower(term: Term, voters: Set<MemberID> = [1, 2, 3]) -> RaftMachine {
        var state = RecoveredState()
        state.hardState = HardState(term: term)
        var machine = RaftMachine(id: 1, voters: voters, seed: 1)
        _ = machine.receive(.recovered(state), at: .zero)
        return machine
    }

    private func message(_ term: Term, _ body: RaftMessage.Body) -> RaftEvent {
        .received(RaftMessage(from: 2, to: 1, term: term, body: body))
    }

    private func append(after index: LogIndex = 0, _ term: Term = 0) -> RaftMessage.Body {
        .append(previousIndex: index, previousTerm: term, entries: [], commit: 0, round: 0)
    }

    @Test(arguments: [Term.max, RaftConfiguration.numberMax + 1, 6 + RaftConfiguration.termStepMax])
    func `a term far beyond all elections is not taken over, and the next election is possible`(term: Term) throws {
        var machine = follower(term: 5)
        let request = RaftMessage.Body.requestVote(lastIndex: 9, lastTerm: term, isPreVote: false)
        for body in [append(), request, .appended(success: false, matched: 0, round: 0)] {
            let effects = machine.receive(message(term, body), at: .zero)
            #expect(effects.isEmpty)
        }
        #expect(machine.hardState == HardState(term: 5))
        let due = try #require(machine.nextDeadline)
        _ = machine.receive(.deadlineReached, at: due)
        _ = machine.receive(message(6, .vote(granted: true, isPreVote: true)), at: .zero)
        #expect(machine.hardState == HardState(term: 6, vote: 1))
    }

    @Test func `a new member takes over whatever term the others have been led to`() {
        var machine = follower(term: 0)
        _ = machine.receive(message(3 * RaftConfiguration.termStepMax, append()), at: .zero)
        #expect(machine.hardState.term == 3 * RaftConfiguration.termStepMax)
    }

    @Test(arguments: [[1, 2, 3], [1]] as [Set<MemberID>])
    func `a member whose disk holds the last of all terms starts, and stands for no election`(voters: Set<MemberID>) {
        var machine = follower(term: .max, voters: voters)
        if let due = machine.nextDeadline { _ = machine.receive(.deadlineReached, at: due) }
        #expect(machine.role == .follower)
        #expect(machine.hardState == HardState(term: .max))
    }

    @Test func `a term before the first entry is no place to go on from`() {
        var machine = follower(term: 5)
        let effects = machine.receive(message(5, append(after: 0, 1)), at: .zero)
        #expect(!effects.contains { if case .send = $0 { true } else { false } })
        #expect(machine.log == RaftLog())
    }

    @Test func `a snapshot after which there is no next index is not installed`() {
        var machine = follower(term: 5)
        let piece = SnapshotPiece(
            index: .max, term: 5, configuration: ClusterConfiguration(voters: [1, 2, 3]),
            checksum: Snapshot.checksum(of: [7]), size: 1, offset: 0, bytes: [7], round: 0)
        _ = machine.receive(message(5, .snapshotPiece(piece)), at: .zero)
        #expect(machine.snapshot == nil)
        #expect(machine.log == RaftLog())
    }

    @Test func `an entry that no message can carry is refused, and what follows it waits`() {
        var configuration = RaftConfiguration()
        configuration.payloadBytesMax = 1000
        var machine = RaftMachine(id: 1, voters: [1], seed: 1, configuration: configuration)
        _ = machine.receive(.recovered(RecoveredState()), at: .zero)
        let last = machine.log.lastIndex
        let proposals = [1000, 1001, 1].enumerated().map { number, size in
            Proposal(payload: [UInt8](repeating: 0, count: size), ticket: UInt64(number))
        }
        let effects = machine.receive(.proposeAll(proposals), at: .zero)
        #expect(effects.suffix(2) == [.rejected(ticket: 1, .logFull), .rejected(ticket: 2, .logFull)])
        #expect(machine.log.lastIndex == last + 1)
    }
}
