package import SwarmCore

extension FirewallMirror {
    /// What `doctor` says about the published ports. A closed port may be intended, so these are notes.
    package func findings(about ports: [RulePorts], isHeld: Bool) -> [Finding] {
        linkFindings + restrictionFindings(about: ports, isHeld: isHeld)
    }

    private func restrictionFindings(about ports: [RulePorts], isHeld: Bool) -> [Finding] {
        restrictions.flatMap { restriction -> [Finding] in
            var seen: Set<RulePorts> = []
            let covered = ports.filter { restriction.covers($0) && seen.insert($0).inserted }
            guard let first = covered.first else { return [] }
            guard restriction.extent != .unsure else {
                let others = covered.count > 1 ? " and \(covered.count - 1) more" : ""
                return [
                    .note(
                        .firewall, restriction.effect(on: first) + others,
                        remedy: "such a rule blocks nobody, and admits clients only to the ports that it names. Match "
                            + "addresses, sets or interfaces instead, or use --publish-from")
                ]
            }
            guard isHeld || restriction.isClosing else { return [] }
            return covered.map {
                .note(
                    .firewall, (isHeld ? "in a swarm of feature level 18, " : "") + restriction.effect(on: $0),
                    remedy: "if clients need that published port, \(restriction.remedy(for: $0))")
            }
        }
    }
}
