package import FoundationEssentials
import Glibc
import SwarmCore

/// An error number of the C library, which prints as `connection refused`.
package struct SystemError: Error, CustomStringConvertible {
    private let number: Int32

    package init(_ number: Int32) { self.number = number }

    package var description: String {
        let text: String = unsafe String(cString: strerror(number))
        return text.prefix(1).lowercased() + text.dropFirst()
    }
}

extension POSIXError: PlainError {
    package var plainText: String { SystemError(code.rawValue).description }
}

extension CocoaError: PlainError {
    package var plainText: String {
        if let underlying { return "\(underlying)" }
        let numbers: [Code: Int32] = [
            .fileNoSuchFile: ENOENT, .fileReadNoSuchFile: ENOENT, .fileReadNoPermission: EACCES,
            .fileWriteNoPermission: EACCES, .fileWriteFileExists: EEXIST, .fileWriteOutOfSpace: ENOSPC,
            .fileWriteVolumeReadOnly: EROFS,
        ]
        return numbers[code].map { SystemError($0).description } ?? "the file cannot be used (code \(code.rawValue))"
    }
}
