/// A user's command for a container's `sh`, run so that a failure anywhere in a pipeline is the command's failure.
struct ShellCommand: Sendable {
    /// The status of a program that SIGPIPE has ended, as the writer before `head`.
    private static let brokenPipe = 141
    /// dash has `pipefail` only from 0.5.13 on. bash then stands in, without brace expansion and with dash's `echo`.
    private static let launcher = #"""
        (set -o pipefail) 2>/dev/null && exec /bin/sh -o pipefail -c "$1"
        command -v bash >/dev/null || exec /bin/sh -c "$1"
        echo='echo() { if [ "${1-}" = -n ]; then shift; set -- %b "$@"; else set -- "%b\n" "$@"; fi; '
        echo=$echo'local IFS=" "; printf "$1" "${*:2}"; }; '
        exec bash --posix +B -o pipefail -c "$echo$1" /bin/sh
        """#

    let text: String
    private var checksPipelines: Bool

    init(_ text: String) {
        self.text = text
        checksPipelines = text.replacing("||", with: "").contains("|")
    }

    var arguments: [String] {
        checksPipelines ? ["/bin/sh", "-c", Self.launcher, "sh", text] : ["/bin/sh", "-c", text]
    }

    func succeeded(status: Int) -> Bool {
        status == 0 || checksPipelines && status == Self.brokenPipe && repetition(after: status) == nil
    }

    /// Returns the command without `pipefail` if a harmless SIGPIPE may have kept a later part of it from running.
    func repetition(after status: Int) -> ShellCommand? {
        guard checksPipelines, status == Self.brokenPipe, ["&&", "set ", "exit"].contains(where: { text.contains($0) })
        else { return nil }
        var plain = self
        plain.checksPipelines = false
        return plain
    }
}
