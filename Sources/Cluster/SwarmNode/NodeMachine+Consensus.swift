import Consensus
import DequeModule
import Dispatching
import Membership
import Store
import SwarmCore
import SwarmModel

/// The log: what is agreed, by whom, and what becomes of it.
extension NodeMachine {
    /// The state of consensus in a line, for transcripts.
    package var consensusSummary: String {
        let members = raft.membership
        func names(_ set: Set<MemberID>) -> String {
            set.map { nodeIDs[$0] ?? String($0) }.sorted().joined(separator: " ")
        }
        return "term \(raft.hardState.term) last \(raft.log.lastIndex) commit \(raft.commitIndex) "
            + "voters [\(names(members.voters))] before [\(names(members.outgoing))] "
            + "learners [\(names(members.learners))]\(isDismissed ? " dismissed" : "")"
    }

    mutating func recover(_ state: RecoveredState, at now: Instant, time: Timestamp) -> [NodeEffect] {
        if !state.snapshot.isEmpty {
            do throws(SwarmError) {
                store = try codec.decodeImage(state.snapshot).store
                try store.checkReadable(at: setup.featureLevel)
            } catch { return [.fatal(error)] }
        }
        (lastSnapshot, savedAuthority) = (state.snapshotIndex, authority)
        // Somebody who was removed may be the first to speak.
        session.removed = Set((store.cluster?.removedNodes ?? [:]).keys)
        peerRevision += 1
        recoveredIndex = state.entries.last?.index ?? state.snapshotIndex
        let effects = interpret(raft.receive(.recovered(state), at: now), at: now, time)
        session.start(at: now)
        return effects
    }

    mutating func persisted(_ sequence: UInt64, at now: Instant, time: Timestamp) -> [NodeEffect] {
        var effects: [NodeEffect] = []
        while let first = held.first, first.sequence <= sequence {
            held.removeFirst()
            for message in first.messages { effects += sendRaft(message) }
        }
        return effects + interpret(raft.receive(.persisted(sequence: sequence), at: now), at: now, time)
    }

    private mutating func sendRaft(_ message: RaftMessage) -> [NodeEffect] {
        if nodeIDs[message.to] == nil {
            for node in store.nodes.sorted { nodeIDs[Self.memberID(of: node.id)] = node.id }
        }
        guard let node = nodeIDs[message.to], manager?.levels.outdated.contains(node) != true else { return [] }
        let plain = PeerMessage.raft(message, epoch: epoch)
        let allowance = requestedAllowance?.wholeNanoseconds
        return post((try? plain.setting(.stallAllowance, to: allowance)) ?? plain, to: node)
    }

    mutating func interpret(_ effects: [RaftEffect], at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        var result: [NodeEffect] = []
        for effect in effects {
            switch effect {
            case .send(let message): result += sendRaft(message)
            case .persist(var batch):
                if !batch.sendAfter.isEmpty {
                    if mutations.contains(.sendsBeforePersisting) {
                        for message in batch.sendAfter { result += sendRaft(message) }
                    } else {
                        held.append((batch.sequence, batch.sendAfter))
                    }
                    batch.sendAfter = []
                }
                result.append(.persist(batch))
            case .apply(let entries): result += apply(entries, at: now, time)
            case .leadershipChanged(let change): result += leadershipChanged(change, at: now, time)
            case .rejected(let ticket, let reason): result += rejected(ticket, reason, at: now)
            }
        }
        return result + announceRole(at: now, time: time)
    }

    // MARK: Leadership

    private mutating func leadershipChanged(
        _ change: Leadership, at now: Instant, _ time: Timestamp
    ) -> [NodeEffect] {
        var effects: [NodeEffect] = []
        if manager != nil && !change.isSelf { effects += stepDown(at: now, time) }
        // Whoever leads now is asked at once.
        if change.leader != nil { readsRetryAt = now }
        guard let leader = change.leader, !change.isSelf, let node = nodeIDs[leader] else { return effects }
        let claim = LeaderClaim(epoch: epoch, term: change.term, nodeID: node)
        return effects + follow(.leaderKnown(claim), at: now, time)
    }

    private mutating func stepDown(at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        guard var former = manager.take() else { return [] }
        if mutations.contains(.keepsLostWrites) { lostStore = former.pipeline.store }
        // Consensus rejects what is under way; if it already has, nobody is left to be told.
        let lost = former.pipeline.dropAll()
        return lose(lost) + follow(.leadershipLost, at: now, time)
    }

    /// A leader acts once an entry of its own term is agreed: only then it knows all that was agreed before.
    private mutating func takeOffice(at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        guard raft.isLeader, manager == nil, raft.log.term(at: raft.commitIndex) == raft.hardState.term else {
            return []
        }
        let claim = LeaderClaim(epoch: epoch, term: raft.hardState.term, nodeID: nodeID)
        let known = mutations.contains(.keepsLostWrites) ? lostStore ?? store : store
        var fresh = ManagerMachine(claim: claim, known, setup: setup, at: now)
        fresh.dispatcher.mutations = dispatchMutations
        fresh.levels.noteOldNodes(among: gossip?.members.filter { $0.id != nodeID } ?? [], known)
        manager = fresh
        return follow(.leaderKnown(claim), at: now, time)
    }

    private mutating func rejected(_ ticket: UInt64, _ reason: RaftRejection, at now: Instant) -> [NodeEffect]
    {
        if let read = reads.removeValue(forKey: ticket) {
            return unanswered(read, at: now)
        }
        if manager?.leases.ticket == ticket {
            manager?.leases.abandonRound()
            return []
        }
        if manager?.membershipTicket == ticket {
            manager?.membershipTicket = nil
            manager?.membershipAt = now + ManagerMachine.membershipRetry
            manager?.mustCheckVoters = true
            if reason == .catchUpTimedOut { manager?.membershipsInVain += 1 }
            return []
        }
        guard let lost = manager?.pipeline.drop(from: ticket, agreed: store), !lost.isEmpty else { return [] }
        manager?.settled = SettledServices()
        if planning != nil { manager?.isPlanVoid = true }
        guard reason != .lostLeadership else { return lose(lost) }
        // Certainly not in the log, which is full: while leadership is handed over nothing is proposed.
        let full = SwarmError(
            .resourceExhausted, "the manager's log is full: free space on its disk, or wait for its next snapshot")
        return lost.flatMap { write in
            manager?.takeBack(write)
            askAgain(write.promises)
            return write.respond.map { answer($0.origin, .failure(full)) } ?? []
        }
    }

    /// Nobody here will ever know what became of these writes.
    private mutating func lose(_ writes: [Pipeline.Write]) -> [NodeEffect] {
        writes.flatMap { write in
            askAgain(write.promises)
            return write.respond.map { answer($0.origin, .failure(Self.unknownOutcome)) } ?? []
        }
    }

    /// What was to be answered rested on a write that may never be: whoever leads then judges afresh.
    private mutating func askAgain(_ promises: [Pipeline.Promise]) {
        for case .answer(let pending, _) in promises { waiting.append(pending) }
    }

    private mutating func keep(_ promises: [Pipeline.Promise]) -> [NodeEffect] {
        promises.flatMap { promise -> [NodeEffect] in
            switch promise {
            case .answer(let pending, let result): answer(pending.origin, result)
            case .receipts(let owed): (manager?.dispatcher.committed(owed)).map { post($0) } ?? []
            }
        }
    }

    // MARK: Applying

    private mutating func apply(_ entries: [AppliedEntry], at now: Instant, _ time: Timestamp) -> [NodeEffect]
    {
        var effects: [NodeEffect] = []
        for applied in entries {
            switch applied.meaning {
            case .read:
                if let ticket = applied.ticket, ticket == manager?.leases.ticket { effects += grantLeases(at: now) }
                guard let ticket = applied.ticket, let read = reads.removeValue(forKey: ticket) else {
                    continue
                }
                effects.append(.readable(ticket: read.ticket, .success(store)))
            case .snapshot(let snapshot):
                do throws(SwarmError) {
                    store = try codec.decodeImage(snapshot.image).store
                    try store.checkReadable(at: setup.featureLevel)
                } catch { return effects + [.fatal(error)] }
                (lastSnapshot, savingSnapshot, savedAuthority) = (snapshot.index, nil, authority)
                manager?.dispatcher.noteNewStore()
            case .entry:
                switch applied.entry.kind {
                case .noop: break
                case .configuration:
                    if let ticket = applied.ticket, ticket == manager?.membershipTicket {
                        manager?.membershipTicket = nil
                        // The next manager to be removed may be waiting to leave.
                        manager?.membershipAt = now
                    }
                    manager?.nodesToCheck = .all
                    manager?.mustCheckVoters = true
                case .command:
                    do throws(SwarmError) {
                        effects += try apply(applied, at: now)
                    } catch { return effects + [.fatal(error)] }
                }
            }
        }
        effects += takeOffice(at: now, time)
        guard manager != nil else { return effects }
        let managers = managerIDs
        return effects + post(manager?.dispatcher.follow(store, managers: managers, at: now) ?? [])
    }

    private mutating func apply(_ applied: AppliedEntry, at now: Instant) throws(SwarmError) -> [NodeEffect] {
        let write = manager?.pipeline.takeFirst(ticket: applied.ticket)
        let transaction =
            if let write { write.transaction } else { try codec.decodeTransaction(applied.entry.payload) }
        let levelInUse = store.featureLevelInUse
        let commit = store.apply(transaction, at: applied.entry.index)
        if store.featureLevelInUse != levelInUse {
            try store.checkReadable(at: setup.featureLevel)
            manager?.nodesToCheck = .all
        }
        for change in commit.changes where (change.after ?? change.before)?.kind == .node {
            if let id = (change.after ?? change.before)?.id { manager?.nodesToCheck.insert(id) }
            manager?.mustCheckVoters = true
        }
        // A plan may have given a fenced task to a node that was removed meanwhile.
        for change in commit.changes where manager != nil {
            guard case .task(let task)? = change.after, let node = task.nodeID, task.mayHoldLease else { continue }
            manager?.nodesToCheck.insert(node)
        }
        // With the cluster's settings the patience with its nodes may change.
        if commit.changes.contains(where: { $0.after?.kind == .cluster }) { manager?.nodesToCheck = .all }
        manager?.dispatcher.note(commit)
        manager?.routes.note(commit)
        manager?.fences.note(commit)
        var effects: [NodeEffect] = []
        if let write {
            manager?.pipeline.settle(on: store)
            if let (origin, response) = write.respond {
                let stale = SwarmError(
                    .outdatedVersion, "rpc error: code = Unknown desc = update out of sequence")
                effects +=
                    commit.rejected.isEmpty
                    ? respond(response, to: origin, after: commit, at: now) : answer(origin, .failure(stale))
            }
            if let messages = manager?.settle(write, commit) { effects += post(messages) }
            effects += keep(write.promises)
        } else {
            manager?.pipeline.rebase(on: store)
        }
        // What was in the log at the start is not news.
        effects.append(applied.entry.index > recoveredIndex ? .committed(commit) : .replayed(commit))
        return effects
    }

    /// Who certainly takes part: a change that is not agreed yet may still come to nothing.
    var managerIDs: [ObjectID] {
        let members = raft.membership(at: raft.commitIndex).members
        let known = members.compactMap { nodeIDs[$0] }
        guard known.count == members.count else {
            return store.nodes.ids.filter { members.contains(Self.memberID(of: $0)) }
        }
        return known.filter { store.nodes[$0] != nil }.sorted()
    }

    /// The cluster was made anew elsewhere, in a later epoch: what this node has agreed on counts no more.
    mutating func abandonLog(for epoch: UInt64, at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        guard epoch > self.epoch else { return [] }
        self.epoch = epoch
        var effects = stepDown(at: now, time)
        for read in reads.sorted(by: { $0.key < $1.key }).map(\.value) + waitingReads {
            effects.append(.readable(ticket: read.ticket, .failure(Self.noLeader)))
        }
        (reads, waitingReads) = ([:], [])
        raft = RaftMachine(
            id: raft.id, voters: [], seed: generator.next(), configuration: setup.raft,
            firstSequence: raft.nextSequence)
        raft.mutations = raftMutations
        (store, held, lastSnapshot, savingSnapshot, savedAuthority) = (ObjectStore(), [], 0, nil, nil)
        (recoveredIndex, bytesAtSnapshot) = (0, 0)
        isForced = false
        effects.append(.eraseLog(epoch: epoch))
        return effects + interpret(raft.receive(.recovered(RecoveredState()), at: now), at: now, time)
    }
}
