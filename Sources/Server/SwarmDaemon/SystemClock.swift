import Glibc
import HostSystem
import SwarmCore

/// The machine's two clocks.
enum SystemClock {
    /// Monotonic, for deadlines.
    static func now() -> Instant { Instant(nanoseconds: Posix.nanoseconds(on: CLOCK_MONOTONIC)) }

    /// Wall clock, for what people read.
    static func timestamp() -> Timestamp { Timestamp(nanoseconds: Posix.nanoseconds(on: CLOCK_REALTIME)) }
}
