import APITypes
import SwarmCore
import SwarmModel

/// What Docker refuses of a new container before it looks further, in its words.
extension ContainerCreation {
    /// Below it a process does not even start.
    private static let memoryBytesMin: Int64 = 6 << 20
    private static let nanosecondsMin: Int64 = 1_000_000

    func check() throws(SwarmError) {
        for entry in body.Env ?? [] where entry.isEmpty || entry.hasPrefix("=") {
            throw SwarmError(.invalidArgument, "invalid environment variable: \(entry)")
        }
        let health = body.Healthcheck
        for (name, time) in [
            ("Interval", health?.interval), ("Timeout", health?.timeout), ("StartPeriod", health?.startPeriod),
            ("StartInterval", health?.startInterval),
        ] {
            guard let time, time != 0, time < Self.nanosecondsMin else { continue }
            throw SwarmError(.invalidArgument, "\(name) in Healthcheck cannot be less than 1ms")
        }
        guard (health?.retries ?? 0) >= 0 else {
            throw SwarmError(.invalidArgument, "Retries in Healthcheck cannot be negative")
        }
        try Self.checkMemory(body.host)
        let score = body.host.OomScoreAdj ?? 0
        guard (-1000...1000).contains(score) else {
            throw SwarmError(
                .invalidArgument, "Invalid value \(score), range for oom score adj is [-1000, 1000]")
        }
        for mount in body.host.Mounts ?? [] { try Self.check(mount) }
    }

    static func checkMemory(_ host: ContainerBody.Host) throws(SwarmError) {
        let (memory, reserved) = (host.Memory ?? 0, host.MemoryReservation ?? 0)
        guard memory <= 0 || memory >= memoryBytesMin else {
            throw SwarmError(.invalidArgument, "Minimum memory limit allowed is 6MB")
        }
        guard reserved <= 0 || reserved >= memoryBytesMin else {
            throw SwarmError(.invalidArgument, "Minimum memory reservation allowed is 6MB")
        }
        guard memory <= 0 || reserved <= memory else {
            throw SwarmError(
                .invalidArgument, "Minimum memory limit can not be less than memory reservation limit, see usage")
        }
    }

    /// As for a service, without what the swarm's own API puts before its words.
    private static func check(_ mount: Mount) throws(SwarmError) {
        do throws(SwarmError) { try mount.validate() } catch {
            let words = error.message.replacing("rpc error: code = InvalidArgument desc = ContainerSpec: ", with: "")
            let isUnknown = error.invalidField == .mountType
            throw SwarmError(
                .invalidArgument,
                isUnknown ? "invalid mount config for type \"\(mount.type ?? "")\": mount type unknown" : words)
        }
    }
}
