import Glibc
import SwarmCore

/// Reads a file from its beginning.
final class FileReader {
    private static let pieceByteCount = 1 << 20
    private let file: Int32
    private let path: String

    /// Nil when there is no such file.
    init?(_ path: String) throws(SwarmError) {
        self.path = path
        file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file < 0 else { return }
        guard errno == ENOENT else { throw FileTrouble.error("open", path) }
        return nil
    }

    deinit { if file >= 0 { close(file) } }

    /// So many bytes, or those that are left.
    func read(_ count: Int) throws(SwarmError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var filled = 0
        while filled < count {
            let got = unsafe bytes.withUnsafeMutableBytes { buffer in
                unsafe Glibc.read(file, buffer.baseAddress.map { unsafe $0 + filled }, count - filled)
            }
            if got < 0 && errno == EINTR { continue }
            guard got >= 0 else { throw FileTrouble.error("read", path) }
            if got == 0 { break }
            filled += got
        }
        return filled == count ? bytes : Array(bytes[..<filled])
    }

    /// All that is left.
    func readAll() throws(SwarmError) -> [UInt8] {
        var bytes: [UInt8] = []
        while true {
            let piece = try read(Self.pieceByteCount)
            bytes += piece
            guard piece.count == Self.pieceByteCount else { return bytes }
        }
    }
}

/// An error of the system in words, sorted as ``SwarmError/diskTrouble`` expects it.
enum FileTrouble {
    /// To be asked right after the call that failed.
    static func error(_ step: String, _ path: String) -> SwarmError {
        let number = errno
        let reason = unsafe strerror(number).map { unsafe String(cString: $0) } ?? "error \(number)"
        guard number == ENOSPC || number == EDQUOT else {
            return SwarmError(.unavailable, "cannot \(step) \(path): \(reason)")
        }
        return SwarmError(
            .resourceExhausted,
            "cannot \(step) \(path): \(reason); free space on that disk: writes resume by themselves")
    }
}
