import SwarmCore
import SwarmNode

/// Runs one node's `CertificateMachine` and `AutolockPolicy` against a model of its swarm: managers go away, roles,
/// roots and unlock keys change, answers come late, and the node's own store lags.
package struct CertificateSimulation {
    private static let tick: Duration = .seconds(2)
    private static let validity: Duration = .seconds(3600)

    /// What the managers have committed.
    private struct Swarm {
        var role = CertifiedRole.manager
        var rootEpoch: UInt64 = 0
        var lock = AutolockPolicy.Lock(key: nil, version: 0)
    }

    private var generator: SeededGenerator
    private var machine: CertificateMachine
    private var now = Instant.zero
    private var time = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private var swarm = Swarm()
    /// The node's copy, which is behind at times.
    private var store = Swarm()
    private var certificate: CertificateSummary
    /// The epoch of the root that issued the certificate, and the newest that the node has recorded.
    private var (issuer, rootEpoch): (UInt64, UInt64) = (0, 0)
    private var lockOnDisk = AutolockPolicy.Lock(key: nil, version: 0)
    private var renewal: (answerAt: Instant, grant: (CertificateSummary, UInt64)?)?
    private var lastRenewalAt = Instant.zero
    private var isReachable = true
    /// When the node was last cut off from the managers or switched off.
    private var lastOutageAt = Instant.zero
    private var hasFaults = true

    private init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        machine = CertificateMachine(at: now, seed: seed)
        certificate = Self.issue(.manager, at: time)
    }

    package static func run(seed: UInt64) throws(Violation) {
        var simulation = CertificateSimulation(seed: seed)
        for _ in 0..<6000 { try simulation.playRound() }
        (simulation.hasFaults, simulation.isReachable) = (false, true)
        for _ in 0..<2000 { try simulation.playRound() }
        try simulation.checkSettled()
    }

    private static func issue(_ role: CertifiedRole, at time: Timestamp) -> CertificateSummary {
        CertificateSummary(
            role: role, validFrom: time + .seconds(-86_400), validUntil: time + validity, backdate: .seconds(86_400))
    }

    private mutating func oneIn(_ count: Int) -> Bool { hasFaults && Int.random(in: 0..<count, using: &generator) == 0 }

    private mutating func playRound() throws(Violation) {
        (now, time) = (now + Self.tick, time + Self.tick)
        try injectFaults()
        if !isReachable { lastOutageAt = now }
        if isReachable, !hasFaults || oneIn(5) { store = swarm }
        if let (answerAt, grant) = renewal, answerAt <= now {
            renewal = nil
            try receive(grant.map { .granted($0, rootEpoch: $1) } ?? .failed)
        }
        try receive(.check)
        let announced = oneIn(2) || !isReachable ? store.rootEpoch : swarm.rootEpoch
        try receive(.rootsAnnounced(epoch: announced, isIssuedByFirst: issuer == announced))
        try updateLock()
        if now - lastOutageAt > .seconds(300) {
            try require(certificate.isUsable(at: time), "the certificate expired although managers were reachable")
        }
    }

    private mutating func injectFaults() throws(Violation) {
        if oneIn(isReachable ? 600 : 200) { isReachable.toggle() }
        if oneIn(500) { swarm.role = swarm.role == .manager ? .worker : .manager }
        if oneIn(300) { swarm.rootEpoch += 1 }
        if oneIn(300) { swarm.lock = .init(key: oneIn(3) ? nil : "\(now)", version: swarm.lock.version + 1) }
        guard oneIn(800) else { return }
        // The node is off for a while, and starts from an old snapshot.
        time = time + .seconds(Int.random(in: 1...7200, using: &generator))
        (machine, renewal, lastOutageAt) = (CertificateMachine(at: now, seed: generator.next()), nil, now)
        (store, lastRenewalAt) = (Swarm(role: store.role), .zero)
        if store.role == .manager { try receive(.started) }
    }

    private mutating func receive(_ event: CertificateMachine.Event) throws(Violation) {
        var facts = CertificateMachine.Facts(certificate: certificate, rootEpoch: rootEpoch)
        if isReachable { (facts.wantedRole, facts.leader) = (swarm.role, "leader") }
        if store.role == .manager, facts.wantedRole != .worker { facts.signingEpoch = store.rootEpoch }
        for effect in machine.receive(event, facts, at: now, time: time) {
            switch (effect, event) {
            case (.renew(let method), _): try renew(by: method)
            case (.install, .granted(let granted, let epoch)):
                try require(epoch >= rootEpoch, "a certificate of a replaced root was installed")
                (certificate, issuer, rootEpoch) = (granted, epoch, epoch)
                try receive(.installed)
            case (.trustRoots, .rootsAnnounced(let epoch, _)):
                try require(epoch >= rootEpoch && epoch == issuer, "the node trusts roots that did not issue for it")
                rootEpoch = epoch
            default: throw Violation(text: "\(event) led to \(effect)")
            }
        }
    }

    private mutating func renew(by method: CertificateMachine.Method) throws(Violation) {
        try require(renewal == nil, "two renewals ran at once")
        try require(lastRenewalAt == .zero || now - lastRenewalAt >= Self.tick, "renewals followed without a delay")
        try require(method != .askManager || certificate.isUsable(at: time), "peers refuse an expired certificate")
        try require(method != .signLocally || store.rootEpoch >= rootEpoch, "the node signed with a replaced root")
        let signer = method == .signLocally ? store : swarm
        let grant = method == .signLocally || isReachable ? (Self.issue(signer.role, at: time), signer.rootEpoch) : nil
        (renewal, lastRenewalAt) = ((now + .seconds(Int.random(in: 1...10, using: &generator)), grant), now)
    }

    private mutating func updateLock() throws(Violation) {
        let lock = AutolockPolicy.change(
            onDisk: lockOnDisk, swarm: store.lock, isManager: store.role == .manager,
            hasManagerCertificate: certificate.role == .manager)
        guard let lock else { return }
        try require(lock.version >= lockOnDisk.version, "the keys went back to an older unlock key")
        try require(
            lock.key != nil || store.lock.key == nil || certificate.role == .worker, "a manager's keys were unlocked")
        lockOnDisk = lock
    }

    private func checkSettled() throws(Violation) {
        try require(certificate.role == swarm.role, "the certificate has the wrong role")
        try require(issuer == swarm.rootEpoch && rootEpoch == issuer, "the node never moved to the new root")
        try require(lockOnDisk.key == (swarm.role == .manager ? swarm.lock.key : nil), "the wrong unlock key is in use")
    }

    private func require(_ condition: Bool, _ text: @autoclosure () -> String) throws(Violation) {
        if !condition { throw Violation(text: "after \((now - .zero).components.seconds) s: \(text())") }
    }
}
