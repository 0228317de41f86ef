import Glibc
package import NIOSSL
import SwarmCore
import Synchronization

/// Reads certificate, key and CA files at each use, so that renewed ones need no restart.
///
/// While files are missing or half written, or a key belongs to another certificate, their last good contents stay
/// in use.
package final class TLSFileCache: Sendable {
    package struct Contents: Sendable {
        package let certificates: [NIOSSLCertificate]
        package let key: NIOSSLPrivateKey?
        /// Changes with the files' text.
        package let version: Int
        /// What is wrong with the files as they are now.
        package fileprivate(set) var failure: String?
    }

    private struct Entry {
        var contents: Contents
        /// A pipe can be read only once.
        var isFinal: Bool
        var lastUse: ContinuousClock.Instant = .now
    }

    package static let shared = TLSFileCache()
    static let maximumEntries: Int = 512

    private let entries = Mutex<[[String]: Entry]>([:])

    package init() {}

    /// Throws only if the files have never been usable. Without `opensPipes`, it waits for no writer.
    package func read(_ path: String, key: String? = nil, opensPipes: Bool = true) throws(TLSFileError) -> Contents {
        let paths: [String] = [path] + (key.map { [$0] } ?? [])
        let known: Entry? = entries.withLock { entries in
            entries[paths]?.lastUse = .now
            return entries[paths]
        }
        if let known, known.isFinal { return known.contents }
        let special: String? = paths.first(where: Self.isSpecial)
        let loaded: Contents
        do throws(TLSFileError) {
            if let special, known != nil || !opensPipes {
                throw TLSFileError(path: special, cause: "it is not a regular file")
            }
            loaded = try Self.load(path, key, known: known?.contents)
        } catch {
            guard var contents = known?.contents else { throw error }
            contents.failure = "\(error.path) is not a complete PEM file: \(error.cause)"
            return contents
        }
        if let failure = loaded.failure, var contents = known?.contents, contents.failure == nil {
            contents.failure = failure
            return contents
        }
        entries.withLock { entries in
            entries[paths] = Entry(contents: loaded, isFinal: special != nil)
            guard entries.count > Self.maximumEntries else { return }
            if let oldest = entries.min(by: { $0.value.lastUse < $1.value.lastUse }) { entries[oldest.key] = nil }
        }
        return loaded
    }

    private static func load(_ path: String, _ keyPath: String?, known: Contents?) throws(TLSFileError) -> Contents {
        func attempt<Value>(_ path: String, _ body: () throws -> Value) throws(TLSFileError) -> Value {
            do { return try body() } catch { throw TLSFileError(path: path, cause: "\(error)") }
        }
        let text: String = try attempt(path) { try UserFile.text(path).text }
        // If both files are bad, the error names the certificate.
        let keyText: Result<String?, any Error> = Result { try keyPath.map { try UserFile.text($0).text } }
        let version: Int = [text, try? keyText.get()].map { $0.map { Array($0.utf8) } }.hashValue
        if let known, known.version == version { return known }
        let certificates: [NIOSSLCertificate] = try attempt(path) { try PEMLoader.certificates(in: text) }
        let key: NIOSSLPrivateKey? = try attempt(keyPath ?? path) { try keyText.get().map(PEMLoader.key(in:)) }
        var contents = Contents(certificates: certificates, key: key, version: version)
        if let key, let keyPath {
            let pair = TLSConfiguration.makeServerConfiguration(
                certificateChain: certificates.map { .certificate($0) }, privateKey: .privateKey(key))
            if (try? NIOSSLContext(configuration: pair)) == nil {
                contents.failure = "\(keyPath) is not the key of the first certificate in \(path), or TLS cannot use it"
            }
        }
        return contents
    }

    private static func isSpecial(_ path: String) -> Bool {
        var status: stat = stat()
        return unsafe stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFREG
    }
}
