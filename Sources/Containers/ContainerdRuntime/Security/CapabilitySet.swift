import SwarmCore
import SwarmModel

/// Docker's rules for `--cap-add` and `--cap-drop`.
enum CapabilitySet {
    /// Returns the container's capabilities. `available` is what `ALL` stands for.
    ///
    /// - Adding `ALL` grants everything that is not dropped by name.
    /// - Dropping `ALL` grants only what is added by name.
    /// - Otherwise a capability that is both added and dropped is granted.
    static func resolve(add: [String], drop: [String], available: [String]) -> [String] {
        let added = add.map(CapabilityName.normalized)
        let dropped = Set(drop.map(CapabilityName.normalized))
        if added.contains("ALL") { return available.filter { !dropped.contains($0) } }
        let kept = dropped.contains("ALL") ? [] : SpecificationBuilder.defaultCapabilities
        return (kept.filter { !dropped.contains($0) } + added).withoutRepeats
    }
}

extension OCISpecification.Capabilities {
    /// The same sets for every user, as in Docker 24 and later.
    ///
    /// The kernel clears the effective and permitted sets when a user other than root executes a program. Setting them
    /// lets file capabilities work together with `no-new-privileges`.
    init(granting names: [String]) {
        self.init(bounding: names, effective: names, permitted: names)
    }
}
