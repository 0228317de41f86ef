import Glibc
import HostSystem
import SwarmCore

/// A directory whose contents a task controls, and which must not lead an ``EngineProcess`` anywhere else.
///
/// The program sees it at its usual path, but through a bind mount in a mount namespace of its own. There the kernel
/// follows no symbolic link and opens no device, and mounts below the directory are absent. Links can still be read and
/// created. The directory must exist, and the task must not control the path that leads to it.
package struct Confinement: Sendable {
    /// The script's exit status if it could not start the program.
    static let failureStatus: Int32 = 125

    /// Takes the daemon's process ID, a mode, a directory and its place for each mount, `--`, and the command.
    ///
    /// The shell stays as the leader of the process group, and kills the group when the daemon dies. A PID namespace
    /// would do that too, but restic recognizes a stale lock by its process ID. An older `mount` ignores `nosymfollow`.
    /// Where `env` cannot reset signals, as in early Rust coreutils, a program ignores SIGINT until it sets a handler.
    private static let script: String = """
        \(OOMScore.expendableShell)
        trap 'kill -KILL 0' TERM
        trap '' INT
        [ "$PPID" = "$1" ] || exit 125
        shift
        while [ "$1" != -- ]; do
            mount -n --bind --make-private -o "$1,nosymfollow,nodev" -- "$2" "$3" >&2 || exit 125
            case $(findmnt -n -o VFS-OPTIONS -M "$3") in *nosymfollow*) ;; *) exit 125 ;; esac
            shift 3
        done
        shift
        exec 3<&0
        env --default-signal true 2>/dev/null && set -- env --default-signal "$@"
        "$@" <&3 &
        wait $!
        """

    private let directory: String
    private let place: String
    private let mode: String

    /// With `place`, the program sees it in that directory instead.
    package static func reading(_ directory: String, at place: String? = nil) -> Self {
        Self(directory: directory, place: place ?? directory, mode: "ro")
    }

    package static func writing(_ directory: String) -> Self {
        Self(directory: directory, place: directory, mode: "rw")
    }

    static func program(
        _ path: String, _ arguments: [String], environment: [String], in confinements: [Self]
    ) throws(SwarmError) -> Program {
        var words: [String] = ["--pdeathsig", "TERM"]
        // As a slave, the namespace keeps nothing mounted that the host unmounts meanwhile.
        if !confinements.isEmpty {
            words += [try EngineProcess.find("unshare", package: "util-linux"), "--mount", "--propagation", "slave"]
        }
        words += ["/bin/sh", "-c", script, "swarmd-engine", String(getpid())]
        words += confinements.flatMap { [$0.mode, $0.directory, $0.place] } + ["--", path] + arguments
        let own: [String] = environment.filter { !$0.hasPrefix("PATH=") && !$0.hasPrefix("LC_ALL=") }
        return Program(
            try EngineProcess.find("setpriv", package: "util-linux"), words,
            environment: own + ["PATH=" + Program.systemPath, "LC_ALL=C"])
    }
}
