import SwarmModel

/// The settings that name a node's runtimes.
enum RuntimeSettingRows {
    static let rows: [DaemonSetting] = [
        DaemonSetting(
            "add-runtime", .value("NAME=PATH"),
            "Runtime that containers can choose: a program that works like runc, or a containerd shim; can be repeated"
        ) { configuration, value in
            let runtimes: [NodeRuntimes.Runtime] = try value.words.map { word in
                if let runtime = NodeRuntimes.Runtime(word) { return runtime }
                throw value.invalid(
                    "NAME=PATH with an absolute path and no arguments, such as crun=/usr/bin/crun, or a shim such as "
                        + "io.containerd.runsc.v1")
            }
            value.add(runtimes, to: &configuration.runtimes.added)
        },
        DaemonSetting(
            "default-runtime", .value("NAME"),
            "Runtime of the containers that choose none (default: crun if it can be used, else runc)"
        ) { $0.runtimes.chosenName = $1.nonEmpty.map(NodeRuntimes.canonical) },
        DaemonSetting(
            "allow-runtime", .value("NAME"), "Runtime that needs no more rights than the default; can be repeated"
        ) { $1.add($1.words.map(NodeRuntimes.canonical), to: &$0.runtimes.allowed) },
    ]
}
