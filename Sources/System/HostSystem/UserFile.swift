import Glibc
package import SwarmCore

/// Reads the small files that flags and settings name. They may be pipes. `UserText` decodes them.
package enum UserFile {
    /// The largest file that is read whole, in bytes; archives are streamed instead.
    package static let bytesMax = 8 << 20

    package static func text(_ path: String) throws(SwarmError) -> UserText {
        try UserText(bytes(path), name: path).checked()
    }

    package static func bytes(_ path: String) throws(SwarmError) -> [UInt8] {
        let descriptor: CInt = try open(path)
        defer { close(descriptor) }
        return try bytes(from: descriptor, name: path)
    }

    package static func bytes(from descriptor: CInt, name: String) throws(SwarmError) -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count: Int = unsafe chunk.withUnsafeMutableBytes { unsafe read(descriptor, $0.baseAddress, $0.count) }
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw SwarmError(.unknown, "read \(name): \(reason(errno))") }
            guard count > 0 else { return bytes }
            bytes += chunk[..<count]
            guard bytes.count <= bytesMax else {
                throw SwarmError(.invalidArgument, "\(name) is larger than \(bytesMax) bytes")
            }
        }
    }

    /// Opens for reading; the caller closes.
    package static func open(_ path: String) throws(SwarmError) -> CInt {
        let descriptor: CInt = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw SwarmError(.notFound, "open \(path): \(reason(errno))") }
        return descriptor
    }

    private static func reason(_ code: CInt) -> String {
        let text: String = unsafe String(cString: strerror(code))
        return text.prefix(1).lowercased() + text.dropFirst()
    }
}
