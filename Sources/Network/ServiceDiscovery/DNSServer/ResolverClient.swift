import CLinux
import Glibc
import LinuxNetwork
import NameService
package import SwarmCore

/// Queries a container's resolver from inside the container's network namespace, as the container does. It blocks.
package final class ResolverClient {
    private static let queriesPerBatch = 32
    private static let timeoutMilliseconds: Int32 = 2000
    private static let recursionDesired: UInt16 = 0x0100

    private let descriptor: Int32

    package init(namespace: String) throws(SwarmError) {
        descriptor = try openInNetworkNamespace(namespace) { () throws(SwarmError) in
            let descriptor = unsafe clinux_open_connected(ResolverSockets.address.description, 53, false)
            guard descriptor >= 0 else { throw SwarmError(.unavailable, "no socket can be opened (error \(errno))") }
            return descriptor
        }
    }

    deinit { close(descriptor) }

    /// Returns each name's IPv4 addresses, and leaves out invalid names and truncated responses.
    ///
    /// An unknown name may wait for an upstream server. A query without a response therefore counts as one without
    /// addresses, and its batch is the last. Throws if no query gets a response.
    package func addresses(of names: [String]) throws(SwarmError) -> [String: [IPv4Address]] {
        var results: [String: [IPv4Address]] = [:]
        var hasResponded = false
        for start in stride(from: 0, to: names.count, by: Self.queriesPerBatch) {
            var pending: [UInt16: String] = [:]
            for index in start..<min(start + Self.queriesPerBatch, names.count) {
                let id = UInt16(truncatingIfNeeded: index)
                if query(names[index], id: id) { pending[id] = names[index] }
            }
            while !pending.isEmpty, let bytes = receive() {
                var reader = MessageReader(bytes)
                guard let (message, records) = try? reader.message(), let name = pending.removeValue(forKey: message.id)
                else { break }
                hasResponded = true
                guard !message.isTruncated else { continue }
                results[name] = records.filter { $0.type == Question.a && $0.dataLength == 4 }.map { record in
                    IPv4Address(bytes[record.dataOffset...].prefix(4).reduce(0) { $0 << 8 | UInt32($1) })
                }
            }
            guard !pending.isEmpty else { continue }
            for name in pending.values { results[name] = [] }
            if hasResponded { break }
            throw SwarmError(.deadlineExceeded, "\(ResolverSockets.address) does not respond")
        }
        return results
    }

    /// Returns false for an invalid name.
    private func query(_ text: String, id: UInt16) -> Bool {
        guard let name = Name(text) else { return false }
        func words(_ values: UInt16...) -> [UInt8] { values.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] } }
        // One question, and an OPT record that asks for responses of the largest size.
        var bytes = words(id, Self.recursionDesired, 1, 0, 0, 1)
        bytes += name.wire + [0] + words(Question.a, Question.internet)
        bytes += [0] + words(Question.opt, UInt16(ServiceResolver.maximumPayload), 0, 0, 0)
        _ = unsafe send(descriptor, bytes, bytes.count, 0)
        return true
    }

    private func receive() -> [UInt8]? {
        var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        guard unsafe poll(&request, 1, Self.timeoutMilliseconds) > 0 else { return nil }
        var buffer = [UInt8](repeating: 0, count: ServiceResolver.maximumPayload)
        let count = unsafe recv(descriptor, &buffer, ServiceResolver.maximumPayload, 0)
        return count < 0 ? nil : Array(buffer[..<count])
    }
}
