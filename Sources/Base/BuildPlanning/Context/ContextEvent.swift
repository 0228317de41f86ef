package import SwarmCore

/// One step of a context that arrives as single files, several at a time.
package enum ContextEvent: Sendable, Equatable {
    /// A folder, a link or an empty file.
    case entry(TarEntry)
    case open(file: UInt32, TarEntry)
    case data(file: UInt32, [UInt8])
    case close(file: UInt32)
}
