import CLinux
import Dispatch
import Glibc
import HostSystem
package import SwarmCore
import SwarmModel

/// The daemon's side of ``LeaseGuard``: it writes the leases, and starts a guard wherever there is none.
struct LeaseGuards {
    /// How far `CLOCK_BOOTTIME` is ahead of the monotonic clock, and since when that is known.
    private var suspension: (nanoseconds: Int64, since: Instant) = (Self.timeSuspended, .zero)

    private static var timeSuspended: Int64 {
        Posix.nanoseconds(on: CLOCK_BOOTTIME) - Posix.nanoseconds(on: CLOCK_MONOTONIC)
    }

    /// The term's end on `CLOCK_BOOTTIME`; nil if it is over, or the machine may have been suspended during it.
    mutating func end(of term: Range<Instant>) -> Int64? {
        let now = Instant(nanoseconds: Posix.nanoseconds(on: CLOCK_MONOTONIC))
        if Self.timeSuspended > suspension.nanoseconds + 100_000_000 { suspension = (Self.timeSuspended, now) }
        guard term.lowerBound >= suspension.since, term.contains(now) else { return nil }
        return term.upperBound.nanoseconds + suspension.nanoseconds
    }

    /// A process that can get no guard is killed.
    static func keep(_ process: ContainerProcess, until end: Int64?, in path: String) throws(SwarmError) {
        guard let file = SharedDescriptor(unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)) else {
            throw SwarmError(.unavailable, "cannot open the lease \(path): \(SystemError(errno))")
        }
        if var end, unsafe pwrite(file.number, &end, 8, 0) != 8 {
            throw SwarmError(.unavailable, "cannot write the lease \(path): \(SystemError(errno))")
        }
        guard flock(file.number, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK else { return }
        do { try startGuard(of: process, lease: file) } catch {
            _ = process.signal(SIGKILL)
            throw error
        }
    }

    /// The lease's guard, if there is one, only waits for the process to exit from now on.
    static func release(_ path: String) throws(SwarmError) {
        guard let file = SharedDescriptor(unsafe open(path, O_WRONLY | O_CLOEXEC)) else {
            if errno == ENOENT { return }
            throw SwarmError(.unavailable, "cannot open the lease \(path): \(SystemError(errno))")
        }
        var end: Int64 = Lease.never.nanoseconds
        guard unsafe pwrite(file.number, &end, 8, 0) == 8 else {
            throw SwarmError(.unavailable, "cannot write the lease \(path): \(SystemError(errno))")
        }
    }

    private static func startGuard(of process: ContainerProcess, lease: SharedDescriptor) throws(SwarmError) {
        guard let handle = SharedDescriptor(clinux_pidfd_open(Int32(clamping: process.pid))), process.isAlive else {
            throw SwarmError(.unavailable, "cannot open the container's process for its guard")
        }
        defer { withExtendedLifetime((handle, lease)) {} }
        let libraries: String? = unsafe getenv("LD_LIBRARY_PATH").map {
            unsafe "LD_LIBRARY_PATH=" + String(cString: $0)
        }
        var program = Program("/proc/self/exe", [process.containerID], environment: libraries.map { [$0] } ?? [])
        (program.name, program.hasOwnSession) = (LeaseGuard.processName, true)
        (program.input, program.output, program.errors) = (.descriptor(lease.number), .descriptor(handle.number), .null)
        do { reap(try program.start().id) } catch {
            throw SwarmError(.unavailable, "cannot start \(LeaseGuard.processName): \(error.reason)")
        }
    }

    private static func reap(_ child: Int32) {
        DispatchQueue.global().asyncAfter(deadline: .now() + 10) {
            if waitpid(child, nil, WNOHANG) == 0 { reap(child) }
        }
    }
}

extension ContainerdRuntimeService {
    /// Has the container killed at the end of `term`, which is on the monotonic clock, or else of its present lease.
    ///
    /// Returns whether the container may start now. A created container has its process already, so a late start fails.
    package func fence(_ containerID: String, term: Range<Instant>?) throws(SwarmError) -> Bool {
        // Its start reports why.
        if case .unstartable = table[containerID].state { return true }
        if term?.upperBound == Lease.never {
            try LeaseGuards.release(leasePath(of: containerID))
            return true
        }
        let known = ContainerProcess(pid: table[containerID].pid ?? 0, containerID: containerID)
        guard let process = known.isAlive ? known : runc.process(of: containerID) else {
            throw SwarmError(.notFound, "the container has no process to guard")
        }
        let end: Int64? = term.flatMap { leaseGuards.end(of: $0) }
        if table[containerID].pid == nil {
            guard end != nil else { return false }
            try Directory.make("\(runc.notes)/\(containerID)")
        }
        try LeaseGuards.keep(process, until: end, in: leasePath(of: containerID))
        return end != nil
    }

    func wasFenced(_ id: String, exitCode: Int?) -> Bool {
        exitCode == 137 && LeaseGuard.hasKilled(leaseAt: leasePath(of: id))
    }

    private func leasePath(of id: String) -> String { "\(runc.notes)/\(id)/lease" }
}
