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
}
