import Glibc
import HostSystem
package import SwarmCore

/// Small files that flags name. `-` means standard input.
package enum TextFile {
    /// Refuses bytes that are not text, except in comments.
    package static func read(_ path: String) throws(SwarmError) -> String { try read(path, keepingLineEnds: false) }

    package static func read(_ path: String, keepingLineEnds: Bool) throws(SwarmError) -> String {
        try UserText.decode(try bytes(path), name: name(path), keepingLineEnds: keepingLineEnds)
    }

    /// Refuses nothing, for formats that allow any text around their values, such as PEM.
    package static func text(_ path: String) throws(SwarmError) -> UserText {
        try UserText(bytes(path), name: name(path)).checked()
    }

    package static func bytes(_ path: String) throws(SwarmError) -> [UInt8] {
        path == "-" ? try UserFile.bytes(from: STDIN_FILENO, name: path) : try UserFile.bytes(path)
    }

    /// Opens for reading; the caller closes.
    package static func open(_ path: String) throws(SwarmError) -> CInt { try UserFile.open(path) }

    /// Warns of what an editor has probably added to a secret that was read from `path`.
    static func check(secret bytes: [UInt8], from path: String, dropsLineEnd: Bool = false, _ console: Console) {
        guard let warning = UserText.warning(aboutSecret: bytes, dropsLineEnd: dropsLineEnd) else { return }
        console.complain("WARNING: \(name(path)) \(warning)")
    }

    private static func name(_ path: String) -> String { path == "-" ? "standard input" : path }
}
