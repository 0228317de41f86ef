import BuildPlanning
import FoundationEssentials
import SwarmCore
import SwarmModel

/// Reads the parameters of `POST /build`. Those that begin with `swarmd-` are additions to Docker's.
struct BuildQuery {
    private static let maximumNames = 32

    /// Docker's parameters that have no effect here, with the values that ask for nothing, and the reason.
    private static let ineffective: [(names: [String], neutral: Set<String>, reason: String)] = [
        (["cachefrom", "cacheto"], ["null", "[]"], "builds use only this node's cache"),
        (["cpushares", "cpuperiod", "cpuquota"], ["0"], "RUN steps have no CPU limit"),
        (["cpusetcpus", "cpusetmems"], [], "RUN steps may use every CPU and memory node"),
        (["memswap"], ["0"], "only memory can be limited"),
        (["ulimits"], ["null", "[]"], "RUN steps have fixed limits; use the shell's ulimit"),
        (["cgroupparent"], [], "RUN steps run under the daemon's cgroup parent"),
        (["isolation"], ["default"], "Linux has only the default isolation"),
        (["securityopt"], [], "RUN steps have the default security options"),
    ]

    let items: [(name: String, value: String)]

    func value(_ name: String) -> String? { items.first { $0.name == name && !$0.value.isEmpty }?.value }

    /// docker-py writes `False`.
    func isOn(_ name: String) -> Bool { !["0", "no", "false", "none"].contains(value(name)?.lowercased() ?? "0") }

    /// One line for each parameter that is set and has no effect.
    var warnings: [String] {
        let ignored = Self.ineffective.flatMap { names, neutral, reason in
            names.filter { !values($0).allSatisfy(neutral.contains) }.map { "\($0) has no effect: \(reason)" }
        }
        // docker-py sends `False` unless it is told otherwise.
        guard ["0", "false"].contains(value("rm") ?? "") else { return ignored }
        return ignored + ["rm=false has no effect: the containers of RUN steps are always removed"]
    }

    /// `architecture` is the node's.
    func options(architecture: String) throws(SwarmError) -> BuildOptions {
        try checkSupported(architecture)
        var options = BuildOptions()
        options.names = values("t")
        guard options.names.count <= Self.maximumNames else {
            throw Self.invalid("more than \(Self.maximumNames) tags")
        }
        for name in options.names where ImageReference(name).map({ $0.digest != nil }) ?? true {
            throw Self.invalid("invalid reference format: \(name): use NAME or NAME:TAG in lower case")
        }
        (options.movesTags, options.stack) = (!isOn("swarmd-digest-only"), value("swarmd-stack"))
        (options.remote, options.builderImage) = (value("remote"), value("swarmd-builder"))
        if let remote = options.remote { _ = try GitSource(remote) }
        if let builder = options.builderImage, ImageReference(builder) == nil {
            throw Self.invalid("invalid reference format: \(builder)")
        }
        (options.dockerfile, options.target) = (value("dockerfile") ?? options.dockerfile, value("target"))
        (options.arguments, options.labels) = (try map("buildargs"), try map("labels"))
        for (name, value) in options.arguments
        where name.isEmpty || name.contains("=") || (name + value).utf8.contains(0) {
            throw Self.invalid("invalid build argument \(name.debugDescription)")
        }
        (options.usesCache, options.pulls) = (!isOn("nocache"), isOn("pull"))
        options.network = try BuildOptions.network(named: value("networkmode") ?? "")
        options.extraHosts = values("extrahosts")
        _ = try options.hostLines()
        (options.memoryBytes, options.sharedMemoryBytes) = (try size("memory"), try size("shmsize"))
        return options
    }

    private func checkSupported(_ architecture: String) throws(SwarmError) {
        // Docker's client before 23 asks in this way if it is told to use BuildKit.
        guard !["client-session", "upload-request"].contains(value("remote")) else {
            throw Self.invalid("the context must be in the request: unset DOCKER_BUILDKIT, or use a client with buildx")
        }
        guard !isOn("squash"), ["null", "[]"].contains(value("outputs") ?? "null") else {
            throw Self.invalid("squash and outputs are not supported")
        }
        let own = Platform.normalized(architecture: architecture)
        if let platform = value("platform"),
            let wanted = platform.split(separator: "/").first(where: { $0 != "linux" }),
            Platform.normalized(architecture: String(wanted)) != own
        {
            throw Self.invalid("this node builds for linux/\(own) only, not for \(platform)")
        }
    }

    private func values(_ name: String) -> [String] {
        items.filter { $0.name == name && !$0.value.isEmpty }.map(\.value)
    }

    private func size(_ name: String) throws(SwarmError) -> Int64? {
        guard let text = value(name), text != "0" else { return nil }
        guard let bytes = Int64(text), bytes > 0 else { throw Self.invalid("\(name) must be a number of bytes") }
        return bytes
    }

    private func map(_ name: String) throws(SwarmError) -> [String: String] {
        guard let text = value(name), text != "null" else { return [:] }
        guard let map = try? JSONDecoder().decode([String: String?].self, from: Data(text.utf8)) else {
            throw Self.invalid("\(name) must be a JSON object of strings")
        }
        return map.compactMapValues(\.self)
    }

    private static func invalid(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "cannot build: \(reason)")
    }
}
