import Glibc
import HostSystem
import PeerRelay

/// The process: its limits and its end.
package enum DaemonProcess {
    /// Ends the process without running exit handlers.
    ///
    /// Other threads are still running, and the handlers free what they use: OpenSSL's frees its providers and locks,
    /// and a thread that is hashing or encrypting then crashes. The daemon's files are durable without any handler.
    package static func exit(code: Int32) -> Never {
        ProcessLog.flush()
        _ = fflush(nil)
        _exit(code)
    }

    /// Starts the event loops that are first needed later, because NIO traps if it gets no descriptors for a new one.
    static func startEventLoops() {
        HTTPRoute.startEventLoops()
        RelayConnection.startEventLoops()
    }

    /// Raises the soft limit on open files to the hard limit. The usual 1,024 is too few for a node.
    static func raiseDescriptorLimit() {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard unsafe getrlimit(resource, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        _ = unsafe setrlimit(resource, &limit)
    }
}
