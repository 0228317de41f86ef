import CLinux
import CNFTables
import CNetlink
import Glibc
import HostSystem
package import SwarmCore
import Synchronization

/// One libnftables context, on a thread that stays in one network namespace.
///
/// libnftables waits with `select`, which aborts the process for a descriptor above 1,023. The thread therefore has a
/// descriptor table of its own, where the netlink socket gets a low number however many the daemon has open. The thread
/// runs no Swift jobs and does not log.
package final class NFTablesContext: Sendable {
    /// The upper half of the netlink port of every context, which tells our own changes from other programs'.
    static let portPrefix: UInt32 = 0x7377_0000
    private static let nextPort = Atomic<UInt16>(0)
    /// libnftables keeps the ruleset's generation in a global variable. Contexts of two namespaces that read at once
    /// make each other start over, without end.
    private static let library = Mutex(())
    private static let bindAttempts: Int = 64
    /// Errors quote whole lines of rules.
    private static let errorLengthMax: Int = 600

    private final class Channel: Sendable {
        /// Nil ends the thread.
        let commands = Mutex<String?>(nil)
        let failure = Mutex<SwarmError?>(nil)
        let output = Mutex("")
        let (requested, answered) = (WakeUp(), WakeUp())

        func answer(_ error: SwarmError?) {
            failure.withLock { $0 = error }
            answered.post()
        }

        func awaitAnswer() throws(SwarmError) {
            answered.wait()
            if let error = failure.withLock({ $0 }) { throw error }
        }
    }

    private let channel: Channel

    /// - Parameter namespace: a pinned namespace; nil is the calling thread's.
    package init(namespace: String? = nil) throws(SwarmError) {
        let channel = Channel()
        guard PosixThread.detach({ Self.serve(channel, in: namespace) }) else {
            throw SwarmError(.resourceExhausted, "cannot start a thread for nftables")
        }
        try channel.awaitAnswer()
        self.channel = channel
    }

    /// Does not wait: closing the socket after a deletion takes the kernel 12 to 20 ms.
    deinit { channel.requested.post() }

    /// Runs commands as one transaction: all or nothing. One caller at a time. Returns what they print.
    @discardableResult
    package func run(_ commands: String) throws(SwarmError) -> String {
        channel.commands.withLock { $0 = commands }
        try Self.library.withLock { _ throws(SwarmError) in
            channel.requested.post()
            try channel.awaitAnswer()
        }
        return channel.output.withLock { $0 }
    }

    private static func serve(_ channel: Channel, in namespace: String?) {
        let descriptor: Int32
        do throws(SwarmError) { descriptor = try isolateThread(in: namespace) } catch { return channel.answer(error) }
        guard let context = unsafe nft_ctx_new(UInt32(NFT_CTX_DEFAULT)) else {
            return channel.answer(SwarmError(.unavailable, "cannot open nftables: libnftables refused"))
        }
        defer { unsafe nft_ctx_free(context) }
        unsafe nft_ctx_buffer_error(context)
        unsafe nft_ctx_buffer_output(context)
        for _ in 0..<bindAttempts {
            let port = portPrefix | UInt32(nextPort.wrappingAdd(1, ordering: .relaxed).newValue)
            let address = sockaddr_nl(nl_family: sa_family_t(AF_NETLINK), nl_pad: 0, nl_pid: port, nl_groups: 0)
            let status = unsafe withUnsafeBytes(of: address) {
                unsafe bind(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
            }
            if status == 0 { break }
        }
        channel.answer(nil)
        while true {
            channel.requested.wait()
            guard let commands = channel.commands.withLock({ $0.take() }) else { return }
            let status = unsafe nft_run_cmd_from_buffer(context, commands)
            // Reading a buffer empties it.
            let output = unsafe nft_ctx_get_output_buffer(context).map { unsafe String(cString: $0) } ?? ""
            channel.output.withLock { $0 = output }
            let errors = unsafe nft_ctx_get_error_buffer(context).map { unsafe String(cString: $0) } ?? ""
            channel.answer(
                status == 0
                    ? nil : SwarmError(.internal, "nftables refused the rules: \(errors.prefix(errorLengthMax))"))
        }
    }

    /// - Returns: the descriptor that libnftables' socket will get.
    private static func isolateThread(in namespace: String?) throws(SwarmError) -> Int32 {
        // A signal handler on this thread would not find the daemon's descriptors.
        var signals = sigset_t()
        unsafe sigfillset(&signals)
        // Blocked, these would end the process without a crash report.
        for fault in [SIGILL, SIGTRAP, SIGFPE, SIGBUS, SIGSEGV] { unsafe sigdelset(&signals, fault) }
        unsafe pthread_sigmask(SIG_BLOCK, &signals, nil)
        guard clinux_unshare_descriptors() == 0 else { throw systemError("give nftables a descriptor table") }
        if let namespace { try enterNetworkNamespace(namespace) }
        // libnftables ends the process if it cannot open this socket.
        let descriptor = socket(AF_NETLINK, Int32(SOCK_RAW.rawValue), NETLINK_NETFILTER)
        guard descriptor >= 0 else { throw systemError("open an nftables socket (is the nf_tables module available?)") }
        close(descriptor)
        return descriptor
    }
}
