import BuildPlanning
import ContainerdRuntime
import Glibc
import HostSystem
import SwarmCore

/// Fetches one commit and its submodules, with none of the node's git settings, credentials or local repositories.
struct GitCheckout {
    private static let script = """
        set -e
        git init -q "$1"
        cd "$1"
        git remote add origin "$SOURCE_URL"
        git fetch -q --depth 1 origin "$2" 2>/dev/null || git fetch -q origin "$2"
        git checkout -q FETCH_HEAD
        [ ! -f .gitmodules ] || git submodule -q update --init --recursive
        git rev-parse FETCH_HEAD HEAD >"$1.commits"
        if [ -z "$SHOWN_URL" ]; then exec find . -name .git -prune -exec rm -rf {} +; fi
        if grep -q "\ttag '" .git/FETCH_HEAD; then git tag -f "${2#refs/tags/}" FETCH_HEAD; fi
        git remote set-url origin "$SHOWN_URL"
        [ ! -f .gitmodules ] || git submodule -q sync --recursive
        find . -path '*/.git/*' -type f \\( -name FETCH_HEAD -o -path '*/.git*/logs/*' \\) -delete
        """

    let source: GitSource
    let network: BuildNetwork?
    let proxies: [String: String]
    /// If true, `.git` stays, without the address's password.
    var keepsGitFolder: Bool = false

    /// Also returns the IDs of what the reference names, which may be a tag, and of its commit.
    func run(into folder: String) async throws -> (context: BuildContext, commits: [String]) {
        guard Program.find("git") != nil else {
            throw SwarmError(.unimplemented, "cannot build from a git address: install git on this node")
        }
        // In the environment, a password in the address stays out of the list of processes.
        let environment = proxies.merging([
            "SOURCE_URL": source.url, "GIT_ALLOW_PROTOCOL": "git:http:https", "GIT_TERMINAL_PROMPT": "0",
            "GIT_CONFIG_NOSYSTEM": "1", "HOME": "/nonexistent", "SHOWN_URL": keepsGitFolder ? source.shown : "",
        ]) { $1 }
        let limit = ["prlimit", "--fsize=\(BuildOptions.maximumContextBytes)"]
        let git = Subprocess(
            arguments: limit + ["sh", "-c", "umask 022\n" + Self.script, "sh", folder, source.reference],
            environment: environment, network: network)
        try await withThrowingTaskGroup(of: Void.self) { [source] group in
            group.addTask { try await git.output(orFail: "cannot fetch \(source.reference) from \(source.shown)") }
            group.addTask {
                while true {
                    try await Task.sleep(for: .seconds(2))
                    try await Self.checkSize(of: folder)
                }
            }
            defer { group.cancelAll() }
            try await group.next()
        }
        try await Self.checkSize(of: folder)
        guard let root = try BuildContext(root: folder).locate(source.folder), Files.kind(root) == S_IFDIR else {
            throw SwarmError(.invalidArgument, "\(source.shown) has no folder \(source.folder.debugDescription)")
        }
        let commits = String(decoding: Files.contents(folder + ".commits") ?? [], as: UTF8.self)
        return (BuildContext(root: root), commits.split(separator: "\n").map(String.init))
    }

    private static func checkSize(of folder: String) async throws {
        let size = try await BlockingWork.run { Files.size(of: folder) }
        guard size.bytes <= BuildOptions.maximumContextBytes, size.entries <= BuildOptions.maximumContextEntries else {
            throw BuildOptions.contextTooLarge
        }
    }
}
