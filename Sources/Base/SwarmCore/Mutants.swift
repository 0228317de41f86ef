/// Mutants are deliberate bugs that tests switch on to prove that the checkers detect them.
@usableFromInline
package enum Mutants {
    /// True in debug builds and with `-DMUTANTS`.
    ///
    /// Every set of switches tests this constant in its `contains`, so a release build has none of the faulty code.
    @inlinable @inline(__always)
    package static var areCompiledIn: Bool {
        #if DEBUG || MUTANTS
            true
        #else
            false
        #endif
    }
}
