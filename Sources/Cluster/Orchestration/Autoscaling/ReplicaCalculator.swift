/// Turns one metric into a number of replicas, by the algorithm of Kubernetes' horizontal pod autoscaler.
///
/// The present count is the spec's, not the number of live tasks: the extra tasks of an update or a canary would
/// otherwise raise the count at each evaluation.
struct ReplicaCalculator {
    /// Far above any bound, and exact as a `Double`.
    private static let largestCount: Double = 1e9
    /// Keeps a rounding error from adding a replica, or from leaving the tolerance.
    private static let epsilon: Double = 1e-9

    let target: MetricTarget
    let current: UInt64
    let tolerance: Double

    /// `samples` is not empty. `missing` tasks are ready but have no sample, and `unready` ones take no traffic yet.
    ///
    /// Both kinds are assumed to have the value that argues against the change.
    func desired(samples: [Double], missing: Int, unready: Int) -> UInt64 {
        var (sum, count): (Double, Int) = (samples.reduce(0, +), samples.count)
        let isAbove: Bool = sum / Double(count) > target.value
        count += isAbove ? missing + unready : missing
        if !isAbove { sum += Double(missing) * (target.unit == .percent ? max(100, target.value) : target.value) }
        let mean: Double = sum / Double(count)
        return (mean > target.value) == isAbove ? desired(mean: mean) : current
    }

    func desired(mean: Double) -> UInt64 {
        let ratio: Double = mean / target.value
        guard abs(ratio - 1) > tolerance + Self.epsilon else { return current }
        return UInt64(max(0, min(ratio * Double(current) - Self.epsilon, Self.largestCount)).rounded(.up))
    }
}
