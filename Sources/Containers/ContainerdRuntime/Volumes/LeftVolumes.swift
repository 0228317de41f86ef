import FoundationEssentials
import Glibc
import SwarmCore

/// The unnamed volumes that removed tasks have written to, until a manager has said whether a slot wants them.
///
/// Each has an empty file below `.copies/left`, in the folder of its kind.
package struct LeftVolumes: Sendable {
    package enum Kind: String, Sendable, CaseIterable { case data, cache }

    let volumes: LocalVolumes

    private func folder(of kind: Kind) -> String { "\(volumes.directory)/.copies/left/\(kind.rawValue)" }

    package var all: [String: Kind] {
        var found: [String: Kind] = [:]
        for kind in Kind.allCases.reversed() {
            for name in (try? Directory.names(in: folder(of: kind))) ?? [] { found[name] = kind }
        }
        return found
    }

    func contains(_ name: String) -> Bool {
        Kind.allCases.contains { FileManager.default.fileExists(atPath: folder(of: $0) + "/" + name) }
    }

    func add(_ name: String, as kind: Kind) throws(SwarmError) {
        unsafe mkdir(volumes.directory + "/.copies", 0o700)
        try Directory.make(folder(of: kind))
        guard FileManager.default.createFile(atPath: folder(of: kind) + "/" + name, contents: nil) else {
            throw SwarmError(.resourceExhausted, "cannot create a file in \(folder(of: kind))")
        }
        try DiskSync.directory(folder(of: kind))
    }

    package func forget(_ name: String) {
        for kind in Kind.allCases { unsafe unlink(folder(of: kind) + "/" + name) }
    }
}

extension ContainerRecord {
    /// Returns as what one of its own unnamed volumes stays when the container goes, or nil if it goes too.
    func keptKind(of name: String) -> LeftVolumes.Kind? {
        guard isJob != true, !isOneOff, let history = mountHistory,
            let finding = history.findings.first(where: { $0.place == .unnamed && $0.source == name }),
            finding.isWritten || history.isInherited || !history.isFinal
        else { return nil }
        return finding.server?.isCache == true && finding.files?.isCache != false ? .cache : .data
    }
}
