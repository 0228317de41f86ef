@_silgen_name("allocation_count") private func allocationCount() -> Int

/// Counts the work of this thread in allocations, which neither the machine nor other programs change.
///
/// A loop that allocates nothing shows only in `Scripts/bench growth`.
enum StepCounter {
    static func steps(of body: () throws -> Void) rethrows -> Int {
        let start: Int = allocationCount()
        try body()
        return allocationCount() - start
    }
}
