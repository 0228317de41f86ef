import Glibc

/// Makes this process's ends of the connections to a port on loopback drop whatever comes, as if the cable were cut;
/// later connections are not concerned.
///
/// - Returns: how many there are.
func losePackets(from port: UInt16) -> Int { deafenConnections(where: getpeername, is: port) }

/// The same for what is sent to the port.
func losePackets(to port: UInt16) -> Int { deafenConnections(where: getsockname, is: port) }

private func deafenConnections(
    where end: (Int32, UnsafeMutablePointer<sockaddr>?, UnsafeMutablePointer<socklen_t>?) -> Int32,
    is port: UInt16
) -> Int {
    /// `struct sock_fprog` of socket(7).
    struct Program {
        var count: UInt16
        var instructions: UnsafePointer<UInt64>
    }
    // BPF_RET of no bytes.
    let drop: UInt64 = 0x06
    return (Int32(0)..<4096).count { descriptor in
        var address = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isConnected = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                getpeername(descriptor, $0, &length) == 0 && end(descriptor, $0, &length) == 0
            }
        }
        guard isConnected, address.sin_family == AF_INET, address.sin_port == port.bigEndian else {
            return false
        }
        return withUnsafePointer(to: drop) { instructions in
            var program = Program(count: 1, instructions: instructions)
            let size = socklen_t(MemoryLayout<Program>.size)
            return setsockopt(descriptor, SOL_SOCKET, SO_ATTACH_FILTER, &program, size) == 0
        }
    }
}
