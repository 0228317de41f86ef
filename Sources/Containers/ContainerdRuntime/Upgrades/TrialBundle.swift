import SwarmCore

/// The smallest container that needs cgroups, namespaces and mounts. Its only file is `/file`.
enum TrialBundle {
    static func specification(
        program: String, root: String, cgroup: String, mountOptions: [String] = []
    ) -> String {
        """
        {"ociVersion": "1.0.2", "root": {"path": \(JSONString.quoted(root))},
         "process": {"args": ["\(program)"], "cwd": "/", "user": {"uid": 0, "gid": 0}, "env": ["HOME=/"]},
         "mounts": [
           {"destination": "/proc", "type": "proc", "source": "proc"},
           {"destination": "/dev", "type": "tmpfs", "source": "tmpfs"},
           {"destination": "/file", "type": "bind", "source": "/bin/sh", "options": \(["rbind"] + mountOptions)}],
         "linux": {"namespaces": [{"type": "mount"}, {"type": "pid"}], "cgroupsPath": \(JSONString.quoted(cgroup)),
           "resources": {"devices": [{"allow": false, "access": "rwm"}]}}}
        """
    }
}
