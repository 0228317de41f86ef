import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

/// Lets crun set up a container whose program is missing. If that is its complaint, the cgroups and mounts worked.
struct CrunTrial {
    let program: String
    /// Is created and removed.
    let directory: String
    let cgroupParent: String

    /// The output of `crun --version`.
    var version: String { run(["--version"]) }

    /// Returns what crun said, or nil if it got as far as the program.
    func failure(mountOptions: [String]) -> String? {
        try? FileManager.default.removeItem(atPath: directory)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let specification: String = """
            {"ociVersion": "1.0.2", "root": {"path": "root"},
             "process": {"args": ["/absent"], "cwd": "/", "user": {"uid": 0, "gid": 0}, "env": ["HOME=/"]},
             "mounts": [
               {"destination": "/proc", "type": "proc", "source": "proc"},
               {"destination": "/dev", "type": "tmpfs", "source": "tmpfs"},
               {"destination": "/file", "type": "bind", "source": \(JSONString.quoted(directory + "/config.json")),
                "options": \(["rbind"] + mountOptions)}],
             "linux": {"namespaces": [{"type": "mount"}, {"type": "pid"}],
               "cgroupsPath": \(JSONString.quoted(cgroupParent + "/crun-trial")),
               "resources": {"devices": [{"allow": false, "access": "rwm"}]}}}
            """
        do throws(SwarmError) {
            try Directory.make(directory + "/root")
            try InPlaceFile.write(specification, to: directory + "/config.json", syncs: false)
        } catch { return error.description }
        let output: String = run(["--root", directory + "/state", "run", "--bundle", directory, "trial"])
        // crun leaves it behind if it cannot restrict devices.
        _ = unsafe rmdir("/sys/fs/cgroup\(cgroupParent)/crun-trial")
        guard !output.contains("`/absent` not found") else { return nil }
        return output.split(separator: "\n").last.map(String.init) ?? "no answer"
    }

    private func run(_ arguments: [String]) -> String {
        let child: Program = Program(program, arguments, environment: ["PATH=" + Program.systemPath])
        return (try? child.start().wait(timeout: .seconds(10), output: .keepFirst(4096)))?.text ?? ""
    }
}
