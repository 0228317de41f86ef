import CLinux
import Glibc

/// An established TCP connection of a probe. Its receiver must close the descriptor.
struct ProbeConnection: Sendable {
    struct Failure: Error {
        var reason: String
        /// The failure says nothing about the target.
        var isNodeFault: Bool

        init(_ number: Int32) {
            reason = (unsafe strerror(number).map { unsafe String(cString: $0) } ?? "error \(number)").lowercased()
            isNodeFault = [EMFILE, ENFILE, ENOMEM, ENOBUFS].contains(number)
        }

        init(enteringNamespace number: Int32) {
            (reason, isNodeFault) = ("cannot enter the task's network namespace: " + Failure(number).reason, true)
        }
    }

    let descriptor: Int32
    let address: String

    private static let pollIntervalMax: Duration = .milliseconds(50)
    private static let networkNamespaceType: Int32 = 0x4000_0000

    /// Connects from inside the network namespace at the given path, or from the daemon's own for nil.
    ///
    /// `isLocal` tells whether the address belongs to that namespace. Only cancellation limits the wait.
    static func open(
        to address: String, port: UInt16, in namespace: String?, isLocal: Bool = true, ttl: Int32 = 0
    ) async throws(Failure) -> ProbeConnection {
        let descriptor: Int32 = try startConnecting(to: address, port: port, in: namespace, ttl: ttl)
        do throws(Failure) {
            // Within a namespace the handshake is over when connect(2) returns, so most probes never wait here.
            var pause: Duration = .milliseconds(1)
            while try !isConnected(descriptor) {
                guard (try? await Task.sleep(for: pause)) != nil else { throw Failure(ECANCELED) }
                pause = min(pause * 2, pollIntervalMax)
            }
            // Without a listener, a socket that draws the same port as its local destination connects to itself.
            if isLocal, clinux_bound_port(descriptor) == port { throw Failure(ECONNREFUSED) }
        } catch {
            close(descriptor)
            throw error
        }
        return ProbeConnection(descriptor: descriptor, address: address)
    }

    /// The calling thread enters the namespace and returns at once, because a new thread for each probe would cost
    /// more than the probe. Nothing in between may suspend or start a Swift job.
    private static func startConnecting(
        to address: String, port: UInt16, in namespace: String?, ttl: Int32
    ) throws(Failure) -> Int32 {
        var home: Int32 = -1
        defer { if home >= 0 { close(home) } }
        if let namespace {
            home = unsafe Glibc.open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)
            let foreign: Int32 = home < 0 ? -1 : unsafe Glibc.open(namespace, O_RDONLY | O_CLOEXEC)
            guard foreign >= 0 else { throw Failure(enteringNamespace: errno) }
            defer { close(foreign) }
            guard clinux_setns(foreign, networkNamespaceType) == 0 else { throw Failure(enteringNamespace: errno) }
        }
        let descriptor: Int32 = unsafe clinux_open_with_ttl(address, port, true, ttl)
        let number: Int32 = errno
        if home >= 0, clinux_setns(home, networkNamespaceType) != 0 {
            // The thread would otherwise run the daemon's work inside the task's network.
            preconditionFailure("a thread cannot return from a task's network namespace")
        }
        guard descriptor >= 0 else { throw Failure(number) }
        return descriptor
    }

    private static func isConnected(_ descriptor: Int32) throws(Failure) -> Bool {
        var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        guard unsafe poll(&request, 1, 0) > 0 else { return false }
        var number: Int32 = 0
        var length = socklen_t(MemoryLayout<Int32>.size)
        guard unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &number, &length) == 0 else { throw Failure(errno) }
        // A server may accept a connection and reset it at once.
        guard number == 0 || number == ECONNRESET || number == EPIPE else { throw Failure(number) }
        return true
    }
}
