import FoundationEssentials
import Glibc
import HostSystem
package import SwarmCore
import SwarmModel

/// A runtime whose containers can have an identity.
package protocol IdentityMounting: Sendable {
    func identityDirectory(of containerID: String) -> IdentityDirectory
}

extension ContainerdRuntimeService: IdentityMounting {
    /// On the tmpfs of the private records, which outlives the daemon.
    package nonisolated func identityDirectory(of containerID: String) -> IdentityDirectory {
        IdentityDirectory(path: recordFiles.privateDirectory(of: containerID) + "/identity")
    }
}

/// The files of one container's identity. Each is a link through `..data`, so that one rename replaces them all.
///
/// Everything is prepared beside the mounted directory and then renamed into it, so no link in there is followed.
package struct IdentityDirectory: Sendable {
    private static let link: String = "..data"

    private let path: String

    package init(path: String) { self.path = path }

    /// What the container sees.
    package var mounted: String { path + "/files" }
    package var exists: Bool { unsafe access(mounted, F_OK) == 0 }
    private var draft: String { path + "/draft" }
    private var notePath: String { path + "/note" }

    var mount: ResolvedMount {
        ResolvedMount(
            specification: .init(
                destination: ServiceIdentity.directory, type: "bind", source: mounted,
                options: ["rbind", "rprivate", "ro", "nosuid", "nodev", "noexec"]))
    }

    /// The files will have the directory's owner.
    package func create(uid: UInt32, gid: UInt32) throws(SwarmError) {
        try Directory.make(mounted)
        try set(mounted, uid, gid, mode: 0o755)
    }

    /// What was stored with the files, for the next daemon.
    package var note: [UInt8]? { FileManager.default.contents(atPath: notePath).map { Array($0) } }

    /// Only the owner can read `secret`.
    package func install(open: [String: String], secret: [String: String], note: [UInt8]) throws(SwarmError) {
        var owner: stat = stat()
        try check(unsafe lstat(mounted, &owner))
        discardDraft()
        try check(unsafe mkdir(draft, 0o755))
        for (name, text) in Array(open) + Array(secret) {
            try InPlaceFile.write(text, to: "\(draft)/\(name)", syncs: false)
            try set("\(draft)/\(name)", owner.st_uid, owner.st_gid, mode: secret[name] == nil ? 0o444 : 0o400)
        }
        try set(draft, owner.st_uid, owner.st_gid, mode: 0o755)
        let present: [String] = try Directory.names(in: mounted)
        let previous: String? = try? FileManager.default.destinationOfSymbolicLink(atPath: "\(mounted)/\(Self.link)")
        let version: String = ".." + String(UInt64.random(in: 0 ... .max), radix: 16)
        try check(unsafe rename(draft, "\(mounted)/\(version)"))
        let files: [String] = (Array(open.keys) + Array(secret.keys)).filter { !present.contains($0) }
        for name in [Self.link] + files {
            try check(unsafe symlink(name == Self.link ? version : "\(Self.link)/\(name)", draft))
            try check(unsafe lchown(draft, owner.st_uid, owner.st_gid))
            try check(unsafe rename(draft, "\(mounted)/\(name)"))
        }
        // A reader may just have resolved the link to the previous version.
        remove(present.filter { $0.hasPrefix("..") && $0 != Self.link && $0 != previous })
        try ProtectedRecord.write(Data(note), to: notePath)
    }

    /// An ended container stays for its log, but needs no key.
    package func erase() {
        remove((try? Directory.names(in: mounted)) ?? [])
        _ = unsafe unlink(notePath)
    }

    private func remove(_ names: [String]) {
        for name in names {
            _ = unsafe rename("\(mounted)/\(name)", draft)
            discardDraft()
        }
    }

    private func discardDraft() {
        // What stays goes with the container.
        if unsafe unlink(draft) != 0 { try? FileManager.default.removeItem(atPath: draft) }
    }

    private func set(_ file: String, _ uid: UInt32, _ gid: UInt32, mode: UInt32) throws(SwarmError) {
        try check(unsafe chown(file, uid, gid))
        try check(unsafe chmod(file, mode))
    }

    private func check(_ result: Int32) throws(SwarmError) {
        if result != 0 { throw SwarmError(.resourceExhausted, "cannot write to \(path): \(SystemError(errno))") }
    }
}
