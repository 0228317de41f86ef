/// Divides a limited resource among stacks, with a share for each and a reserve for admins.
///
/// A free place goes to the owner that holds least, and among equals to the oldest claim. An owner's claims are served
/// in order. `AsyncPool` in `HostSystem` is the form for asynchronous code.
package struct SharedPool<ID: Hashable & Sendable>: Sendable {
    package enum Outcome: Sendable, Equatable {
        case granted
        case waiting(PoolWait)
        /// The owner's queue is full. The pool has not kept the claim.
        case refused(PoolWait)
    }

    private struct Claim: Sendable {
        let owner: PoolOwner
        let accounts: [PoolOwner]
        let weight: Int
        let number: UInt64
        var isHeld: Bool = false
    }

    package let limits: PoolLimits
    /// The weight of all held claims.
    package private(set) var used: Int = 0
    private var claims: [ID: Claim] = [:]
    private var lines: [PoolOwner: ArraySlice<ID>] = [:]
    /// By account: the weight that it holds, and the number of its claims that wait.
    private var held: [PoolOwner: Int] = [:]
    private var queued: [PoolOwner: Int] = [:]
    private var lastNumber: UInt64 = 0

    package init(_ limits: PoolLimits) { self.limits = limits }

    package var isEmpty: Bool { claims.isEmpty }

    package func holds(_ id: ID) -> Bool { claims[id]?.isHeld == true }

    /// The most that any of the owner's shares holds.
    package func used(by owner: PoolOwner) -> Int { load(of: owner.accounts) }

    /// Takes a place if one is free now. Returns nil if it did, and else the reason.
    package mutating func take(_ id: ID, for owner: PoolOwner, weight: Int = 1) -> PoolWait? {
        switch claim(id, for: owner, weight: weight, mayWait: false) {
        case .granted: nil
        case .waiting(let wait), .refused(let wait): wait
        }
    }

    /// Takes a place or joins the owner's queue. Repeating a claim changes nothing.
    ///
    /// A weight above the owner's share counts as the whole share, so that such work runs alone.
    package mutating func claim(
        _ id: ID, for owner: PoolOwner, weight: Int = 1, mayWait: Bool = true
    ) -> Outcome {
        guard claims[id] == nil else { return wait(of: id).map(Outcome.waiting) ?? .granted }
        lastNumber += 1
        let claim = Claim(
            owner: owner, accounts: owner.accounts, weight: min(max(weight, 0), limits.share(of: owner)),
            number: lastNumber)
        if lines[owner] == nil, fitsShare(claim), fitsPool(claim), owner == .admin || !isBehindOthers(claim) {
            hold(id, claim)
            return .granted
        }
        let waiting: Int = claim.accounts.map { queued[$0] ?? 0 }.max() ?? 0
        guard mayWait, waiting < limits.queue else { return .refused(reason(for: claim, position: waiting + 1)) }
        claims[id] = claim
        lines[owner, default: []].append(id)
        Self.add(1, to: claim.accounts, in: &queued)
        return .waiting(reason(for: claim, position: lines[owner]?.count ?? 1))
    }

    /// Ends a claim, held or waiting. Returns the claims that have got a place through this.
    @discardableResult package mutating func release(_ id: ID) -> [ID] {
        guard let claim = claims.removeValue(forKey: id) else { return [] }
        if claim.isHeld {
            used -= claim.weight
            Self.add(-claim.weight, to: claim.accounts, in: &held)
        } else {
            leaveLine(id, claim)
        }
        var granted: [ID] = []
        while let (id, claim) = next() {
            leaveLine(id, claim)
            hold(id, claim)
            granted.append(id)
        }
        return granted
    }

    /// Nil unless the claim waits.
    package func wait(of id: ID) -> PoolWait? {
        guard let claim = claims[id], !claim.isHeld, let line = lines[claim.owner], let index = line.firstIndex(of: id)
        else { return nil }
        return reason(for: claim, position: index - line.startIndex + 1)
    }

    /// The reasons of all claims that wait.
    package var waits: [ID: PoolWait] {
        var waits: [ID: PoolWait] = [:]
        for line in lines.values {
            for (index, id) in line.enumerated() { waits[id] = claims[id].map { reason(for: $0, position: index + 1) } }
        }
        return waits
    }

    /// The first claim of each line that its own share has room for.
    private var candidates: [(id: ID, claim: Claim)] {
        lines.values.compactMap { line in
            guard let id = line.first, let claim = claims[id], fitsShare(claim) else { return nil }
            return (id, claim)
        }
    }

    /// Only an admin passes a claim that is too heavy for the free room, since light ones would starve it.
    private func next() -> (ID, Claim)? {
        let candidates: [(id: ID, claim: Claim)] = candidates
        if let best = candidates.min(by: { rank($0.claim) < rank($1.claim) }), fitsPool(best.claim) { return best }
        return candidates.first { $0.claim.owner == .admin && fitsPool($0.claim) }
    }

    private func isBehindOthers(_ claim: Claim) -> Bool { candidates.contains { rank($0.claim) < rank(claim) } }

    private func rank(_ claim: Claim) -> (Int, UInt64) { (load(of: claim.accounts), claim.number) }

    private func load(of accounts: [PoolOwner]) -> Int { accounts.reduce(0) { max($0, held[$1] ?? 0) } }

    private func fitsShare(_ claim: Claim) -> Bool {
        claim.weight <= limits.share(of: claim.owner) - load(of: claim.accounts)
    }

    private func fitsPool(_ claim: Claim) -> Bool {
        let unusedReserve: Int = claim.owner == .admin ? 0 : max(0, limits.reserved - (held[.admin] ?? 0))
        return claim.weight <= limits.places - used - unusedReserve
    }

    private func reason(for claim: Claim, position: Int) -> PoolWait {
        let first: Claim = lines[claim.owner]?.first.flatMap { claims[$0] } ?? claim
        return PoolWait(
            limits: limits, owner: claim.owner, cause: fitsShare(first) ? .wholePool : .ownShare, position: position)
    }

    private mutating func hold(_ id: ID, _ claim: Claim) {
        var claim: Claim = claim
        claim.isHeld = true
        claims[id] = claim
        used += claim.weight
        Self.add(claim.weight, to: claim.accounts, in: &held)
    }

    private mutating func leaveLine(_ id: ID, _ claim: Claim) {
        guard var line = lines.removeValue(forKey: claim.owner) else { return }
        if line.first == id { line.removeFirst() } else { line.removeAll { $0 == id } }
        // A slice keeps the elements before its start alive.
        if !line.isEmpty { lines[claim.owner] = line.startIndex > line.count ? ArraySlice(Array(line)) : line }
        Self.add(-1, to: claim.accounts, in: &queued)
    }

    private static func add(_ amount: Int, to accounts: [PoolOwner], in totals: inout [PoolOwner: Int]) {
        for account in accounts {
            let total: Int = (totals[account] ?? 0) + amount
            totals[account] = total == 0 ? nil : total
        }
    }
}
