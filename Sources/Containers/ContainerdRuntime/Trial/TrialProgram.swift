import CLinux
import FoundationEssentials
import Glibc
import HostSystem
import Reports
package import SwarmCore

/// What swarmd does as the process of `doctor`'s container: it greets its clients, and calls itself.
///
/// Its arguments are its service's name, the published port, and the node's address if it has one. It prints
/// ``readyLine`` once it listens, and then its `TrialCalls` as a line of JSON.
package enum TrialProgram {
    package static let port: UInt16 = 80
    static let path = "/swarm-trial"
    static let readyLine = "listening"
    private static let greeting = Array("swarm-trial\n".utf8)
    /// It ends by itself if the daemon has died.
    private static let lifetime: Duration = .seconds(30)
    /// The kernel makes a connection without any process's help, and repeats a lost first packet after 1 s.
    private static let connectMilliseconds: Int32 = 2500
    private static let greetingMilliseconds: Int32 = 6000

    /// Runs and exits if the program was started under its name. Returns otherwise.
    package static func runIfInvoked(with arguments: [String]) {
        guard arguments.first == path else { return }
        let server = openServer()
        guard server >= 0, arguments.count > 2, let published = UInt16(arguments[2]) else { _exit(1) }
        _ = Posix.writeAll(Array((readyLine + "\n").utf8), to: STDOUT_FILENO)
        let address = arguments.dropFirst(3).first.flatMap { IPv4Address($0) }
        Task.detached {
            async let hairpin = failure(calling: address, port: published)
            var calls = (try? await BlockingWork.run { callService(named: arguments[1]) }) ?? TrialCalls()
            calls.fromContainer = await hairpin
            _ = Posix.writeAll(((try? ImageService.encode(calls)) ?? []) + [10], to: STDOUT_FILENO)
        }
        let end = ContinuousClock.now + lifetime
        while .now < end {
            guard isReady(server, for: POLLIN, within: 1000), case let client = accept(server, nil, nil),
                client >= 0
            else { continue }
            _ = unsafe send(client, greeting, greeting.count, Int32(MSG_NOSIGNAL))
            close(client)
        }
        _exit(0)
    }

    /// Returns why the program's greeting does not come from there.
    package static func failure(calling address: IPv4Address?, port: UInt16) async -> String? {
        guard let address else { return nil }
        return try? await BlockingWork.run { call(address, port: port) }
    }

    /// The C library resolves the name, as it does for a task.
    private static func callService(named name: String) -> TrialCalls {
        var calls = TrialCalls()
        var hints = unsafe addrinfo()
        unsafe hints.ai_family = AF_INET
        var found: UnsafeMutablePointer<addrinfo>? = nil
        let status = unsafe getaddrinfo(name, nil, &hints, &found)
        guard status == 0, let address = unsafe found?.pointee.ai_addr else {
            calls.name = unsafe String(cString: gai_strerror(status)).lowercased()
            return calls
        }
        defer { unsafe freeaddrinfo(found) }
        let value = unsafe UnsafeRawPointer(address).loadUnaligned(as: sockaddr_in.self).sin_addr.s_addr
        calls.service = call(IPv4Address(UInt32(bigEndian: value)), port: port)
        return calls
    }

    private static func call(_ address: IPv4Address, port: UInt16) -> String? {
        let place = "\(address):\(port)"
        func failure(_ number: Int32) -> String { "\(place): \(SystemError(number))" }
        let client = unsafe clinux_open_connected(address.description, port, true)
        guard client >= 0 else { return failure(errno) }
        defer { close(client) }
        let silence = "\(place) does not answer"
        guard isReady(client, for: POLLOUT, within: connectMilliseconds) else { return silence }
        // A refusal by this machine's own firewall shows only here.
        var (number, length) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        unsafe getsockopt(client, SOL_SOCKET, SO_ERROR, &number, &length)
        guard number == 0 else { return failure(number) }
        guard isReady(client, for: POLLIN, within: greetingMilliseconds) else { return silence }
        var received = [UInt8](repeating: 0, count: greeting.count)
        guard unsafe recv(client, &received, greeting.count, 0) >= 0 else { return failure(errno) }
        return received == greeting ? nil : "another program answers at \(place)"
    }

    private static func isReady(_ descriptor: Int32, for event: Int32, within milliseconds: Int32) -> Bool {
        var request = pollfd(fd: descriptor, events: Int16(event), revents: 0)
        var count: Int32
        repeat { count = unsafe poll(&request, 1, milliseconds) } while count < 0 && errno == EINTR
        return count > 0
    }

    /// Returns -1 if it fails.
    private static func openServer() -> Int32 {
        let server = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
        var address = sockaddr_in()
        (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
        let status = unsafe withUnsafeBytes(of: address) {
            unsafe bind(server, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
        return status == 0 && listen(server, 16) == 0 ? server : -1
    }

    /// The mounts and variables with which this program runs in an empty container. Nil if its file is gone.
    static var surroundings: (mounts: [OCISpecification.Mount], environment: [String])? {
        let files = FileManager.default
        // After an upgrade, the new program has the old one's path.
        let link = (try? files.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
        let program = link.replacing(" (deleted)", with: "")
        guard files.isExecutableFile(atPath: program) else { return nil }
        let libraries = SystemFile.text("/proc/self/maps").split(separator: "\n").compactMap { line in
            line.firstIndex(of: "/").flatMap { line.contains(".so") ? URL(filePath: String(line[$0...])) : nil }
        }
        let folders = Set(libraries.map { $0.deletingLastPathComponent().path }).sorted()
        let sources = (["/lib", "/lib64"] + folders.filter { !$0.hasPrefix("/lib/") && $0 != "/" })
            .filter { files.fileExists(atPath: $0) }
        let mounts = (sources.map { ($0, $0) } + [(program, path)]).map { source, target in
            OCISpecification.Mount(
                destination: target, type: "bind", source: source, options: ["rbind", "rprivate", "ro"])
        }
        return (mounts, ["LD_LIBRARY_PATH=" + folders.joined(separator: ":")])
    }
}
