import SwarmCore

/// Protections that the simulator switches off, to show that its checks notice. A release has none of this.
package struct PlanMutations: OptionSet, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    package func contains(_ member: Self) -> Bool { Mutants.areCompiledIn && isSuperset(of: member) }

    // MARK: Stopping tasks

    package static let stopsQuarantinedTask: Self = Self(rawValue: 1 << 0)
    package static let stopsLastServingTask: Self = Self(rawValue: 1 << 1)
    package static let stopsMembersTogether: Self = Self(rawValue: 1 << 2)
    package static let skipsHandOver: Self = Self(rawValue: 1 << 3)
    package static let ignoresDisruptionMax: Self = Self(rawValue: 1 << 4)
    package static let judgesSidecarAlone: Self = Self(rawValue: 1 << 5)

    // MARK: Writing to volumes

    package static let allowsSecondWriter: Self = Self(rawValue: 1 << 8)
    package static let movesBesideOneOff: Self = Self(rawValue: 1 << 9)

    // MARK: Giving up data

    package static let givesUpDataWithoutPrimary: Self = Self(rawValue: 1 << 12)
    package static let givesUpDataWithoutMajority: Self = Self(rawValue: 1 << 13)
    package static let givesUpDataEarly: Self = Self(rawValue: 1 << 14)
}
