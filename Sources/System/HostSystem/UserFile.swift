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
        guard let bytes = Posix.readAll(descriptor, limit: bytesMax) else {
            throw SwarmError(.unknown, "read \(name): \(SystemError(errno))")
        }
        guard bytes.count <= bytesMax else {
            throw SwarmError(.invalidArgument, "\(name) is larger than \(bytesMax) bytes")
        }
        return bytes
    }

    /// Opens for reading; the caller closes.
    package static func open(_ path: String) throws(SwarmError) -> CInt {
        let descriptor: CInt = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw SwarmError(.notFound, "open \(path): \(SystemError(errno))") }
        return descriptor
    }
}
