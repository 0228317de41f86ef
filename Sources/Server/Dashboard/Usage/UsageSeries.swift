import SwarmCore

/// The last hour of one service or node, in steps of ten seconds. It takes 6 KiB.
struct UsageSeries: Sendable {
    static let stepSeconds: Int64 = 10
    static let length = 360

    /// A ring: step `n` is at `n % length`.
    private var points = [Usage](repeating: .unknown, count: length)
    private var lastStep: Int64?

    /// The number of the step that contains the time, counted from 1970.
    static func step(at time: Timestamp) -> Int64 { max(time.seconds / stepSeconds, Int64(length)) }

    /// Two samples in one step are averaged. If the clock has been set back, the history starts again.
    mutating func record(_ usage: Usage, at step: Int64) {
        if step == lastStep { return points[Self.place(of: step)].average(with: usage) }
        if let lastStep, step > lastStep, step - lastStep < Self.length {
            for skipped in (lastStep + 1)..<step { points[Self.place(of: skipped)] = .unknown }
        } else if lastStep != nil {
            self = UsageSeries()
        }
        (points[Self.place(of: step)], lastStep) = (usage, step)
    }

    /// Adds its points to `sums`, which begin at the step `first`.
    func add(to sums: inout [Usage], from first: Int64) {
        guard let lastStep else { return }
        for index in sums.indices {
            let step = first + Int64(index)
            if step <= lastStep, lastStep - step < Self.length { sums[index].add(points[Self.place(of: step)]) }
        }
    }

    private static func place(of step: Int64) -> Int { Int(step % Int64(length)) }
}
