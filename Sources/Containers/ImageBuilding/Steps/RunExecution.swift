import BuildPlanning
import ContainerdRuntime
import Glibc
import SwarmCore

/// Runs one `RUN` step in a working container.
struct RunExecution {
    /// buildah calls this in place of runc. It takes variables only as arguments, which every user of the node can
    /// read, and it mounts two files that BuildKit does not. So this edits the specification that buildah wrote.
    private var runtime: String {
        """
        #!/bin/sh
        for word; do
          if [ "$previous" = --bundle ]; then sed -E -i -f "${0%/*}/edits" "$word/config.json" || exit; fi
          \(limits.script)
          previous=$word
        done
        exec runc --root "${0%/*}/state" "$@"
        """
    }
    private static let unwantedMounts: [String] = ["/etc/hostname", "/run/.containerenv"]

    let step: RunStep
    let build: BuildEnvironment
    let mounts: RunMounts
    let limits: RunLimits

    /// For `buildah from`.
    var containerFlags: [String] {
        var flags = ["--cgroup-parent=\(build.job.controlGroup)"] + limits.flags
        // buildah's own limits may be higher than the daemon is allowed to set.
        for (name, resource) in [("nofile", RLIMIT_NOFILE), ("nproc", __RLIMIT_NPROC)] {
            var limit = rlimit()
            unsafe getrlimit(__rlimit_resource_t(resource.rawValue), &limit)
            flags.append("--ulimit=\(name)=\(min(limit.rlim_max, 1 << 20)):\(min(limit.rlim_max, 1 << 20))")
        }
        if let bytes = build.options.sharedMemoryBytes { flags.append("--shm-size=\(bytes)") }
        return flags
    }

    private var hostname: String { build.options.arguments["BUILDKIT_SANDBOX_HOSTNAME"] ?? "buildkitsandbox" }

    /// Only a build on the node's network sees the node's names.
    private func hosts() throws(SwarmError) -> [UInt8] {
        let lines =
            try ["127.0.0.1\tlocalhost \(hostname)", "::1\tlocalhost ip6-localhost ip6-loopback"]
            + build.options.hostLines()
        let own: [UInt8] = build.network == nil ? Files.contents("/etc/hosts") ?? [] : []
        return Array(lines.map { $0 + "\n" }.joined().utf8) + own
    }

    func run(in container: Workspace.Container) async throws {
        if let warning = limits.warning { try await build.node.report(warning) }
        let memory = try await build.workspace.memory()
        let scratch = FileTree(root: memory.root + "/" + container.name, prefix: memory.prefix)
        try Files.makeFolder(scratch.prefix + scratch.root)
        defer { Files.remove(scratch.prefix + scratch.root) }
        var flags = try await mounts.flags(scratch: scratch)
        try Files.write(runtime.utf8, to: scratch.prefix + scratch.root + "/runtime", mode: 0o700)
        try Files.write(try edits().utf8, to: scratch.prefix + scratch.root + "/edits")
        try Files.write(try hosts(), to: scratch.prefix + scratch.root + "/own-hosts", mode: 0o644)
        flags.append("--no-hosts")
        if !step.mounts.contains(where: { $0.target == "/etc/hosts" }) {
            flags.append("--volume=\(scratch.root)/own-hosts:/etc/hosts")
        }
        let targets = step.mounts.map(\.target) + ["/etc/hosts", "/etc/resolv.conf"]
        let stubs = try await BlockingWork.onFiles { [step] in
            try container.tree.makeFolders(container.tree.resolve(step.directory), owner: nil)
            return try MountStubs(targets, in: container.tree)
        }
        flags += [
            "--terminal=false", "--runtime=\(scratch.root)/runtime", "--hostname=\(hostname)",
            "--workingdir=\(step.directory)", "--user=\(step.user.isEmpty ? "0" : step.user)",
            // buildah itself runs in the build's network namespace.
            "--network=\(step.network == .none ? "none" : "host")",
            // What Docker's build steps have, and buildah's lack.
            "--cap-add=CAP_NET_RAW,CAP_MKNOD,CAP_AUDIT_WRITE",
        ]
        var buildah = try await build.workspace.command(
            ["run"] + flags + ["--", container.name] + step.command, isIsolated: true)
        (buildah.network, buildah.environment["TMPDIR"]) = (build.network, scratch.root)
        var output = RunOutput()
        let succeeded = try await buildah.run { lines in
            if case let text = output.show(lines), !text.isEmpty { try await build.node.report(text) }
        }
        try limits.check(in: scratch.prefix + scratch.root, failure: succeeded ? nil : output.failure)
        guard succeeded else { throw SwarmError(.unknown, output.failure) }
        try await BlockingWork.onFiles { try stubs.remove() }
    }

    /// A sed script. It fails unless it finds the variables to replace.
    private func edits() throws(SwarmError) -> String {
        let variables = try step.variables.merging(RunStep.proxies(in: build.options.arguments)) { $1 }
            .merging(mounts.secretVariables()) { $1 }
        let list = JSONValue.array(variables.map { "\($0.key)=\($0.value)" }.sorted().map(JSONValue.string)).compact
        let escaped = list.utf8.flatMap { #"\&|"#.utf8.contains($0) ? [UInt8(ascii: "\\"), $0] : [$0] }
        let mount = #"\{"destination":"(\#(Self.unwantedMounts.joined(separator: "|")))"[^}]*\}"#
        let found = #""env":\[("([^"\\]|\\.)*",?)*\]"#
        return """
            s#\(mount),##g
            s#,\(mount)##g
            /\(found)/!q1
            s#\(found)#\\n#
            s|\\n|"env":\(String(decoding: escaped, as: UTF8.self))|

            """
    }
}
