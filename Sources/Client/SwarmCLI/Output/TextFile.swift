import FoundationEssentials
package import SwarmCore

#if canImport(Glibc)
    import Glibc
#endif

/// Small files that flags name.
package enum TextFile {
    /// The largest file that is read whole, in bytes; archives are streamed instead.
    static let bytesMax = 8 << 20

    package static func read(_ path: String) throws(SwarmError) -> String {
        String(decoding: try bytes(path), as: UTF8.self)
    }

    /// `-` means standard input.
    package static func bytes(_ path: String) throws(SwarmError) -> [UInt8] {
        let descriptor = path == "-" ? STDIN_FILENO : try open(path)
        defer { if path != "-" { close(descriptor) } }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count = unsafe chunk.withUnsafeMutableBytes {
                unsafe Glibc.read(descriptor, $0.baseAddress, $0.count)
            }
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw SwarmError(.unknown, "read \(path): \(reason(errno))") }
            guard count > 0 else { return bytes }
            bytes += chunk[..<count]
            guard bytes.count <= bytesMax else {
                throw SwarmError(.invalidArgument, "\(path) is larger than \(bytesMax) bytes")
            }
        }
    }

    /// Opens for reading; the caller closes.
    package static func open(_ path: String) throws(SwarmError) -> CInt {
        let descriptor = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw SwarmError(.notFound, "open \(path): \(reason(errno))") }
        return descriptor
    }

    private static func reason(_ code: CInt) -> String {
        code == ENOENT ? "no such file or directory" : unsafe String(cString: strerror(code)).lowercasedFirst
    }
}
