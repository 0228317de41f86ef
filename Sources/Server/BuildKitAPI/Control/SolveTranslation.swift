import SwarmCore

/// Turns the options of a BuildKit client into those of `POST /build`.
///
/// An unknown option is refused. Ignoring one could report success for work that was not done, as with `--check`.
struct SolveTranslation {
    static let uploadPrefix: String = "http://buildkit-session"
    private static let ownBuilder: String = "Leave it out, or use a builder of your own (docker buildx create)"

    /// Options that the classic API takes as they are. It warns of those without effect.
    private static let renamed: [String: String] = [
        "filename": "dockerfile", "target": "target", "force-network-mode": "networkmode", "shm-size": "shmsize",
        "ulimit": "ulimits", "cgroup-parent": "cgroupparent", "memory": "memory", "memswap": "memswap",
        "cpushares": "cpushares", "cpuperiod": "cpuperiod", "cpuquota": "cpuquota", "cpusetcpus": "cpusetcpus",
        "cpusetmems": "cpusetmems",
    ]
    /// The user's flag for an option, by the option's name up to a colon, and what to do instead.
    private static let refused: [Substring: (flag: String, remedy: String)] = [
        "requestid": ("--check or --call", "Run the build itself, which reports the faults of its Dockerfile"),
        "context": (
            "a folder or URL in --build-context (additional_contexts)",
            "Name an image or a service there, or move the files into the context"
        ),
        "no-cache": ("--no-cache-filter", "Use --no-cache, or change a build argument of that stage"),
        "multi-platform": ("a list of platforms", "Build on a node of each platform"),
        "platform": ("a list of platforms", "Build on a node of each platform"),
        "attest": ("--attest, --provenance or --sbom", ownBuilder),
        "annotation": ("--annotation", "Use --label"),
    ]
    /// The client pushes by itself, and every image is stored and unpacked.
    private static let clientsOwn: Set<String> = ["push", "load", "unpack", "store", "prefer-image-digest"]

    private(set) var query: ClassicQuery = []
    private(set) var names: [String] = []
    /// The names of the client's folders. Nil for one that is not used.
    private(set) var folders: (dockerfile: String?, context: String?) = ("dockerfile", "context")
    /// The sessions of the folders that are not in the build's own.
    private(set) var sessions: [String: String] = [:]
    private(set) var upload: String?
    /// The session in which the client evaluates its policies. Nil if it has none.
    let policySession: String?
    /// Named contexts: images, and the references of the client's other builds.
    private(set) var images: [String: String] = [:]
    private(set) var builds: [String: String] = [:]
    private var arguments: [String: String] = [:]
    private var labels: [String: String] = [:]

    init(_ solve: WireSolve, _ call: WireFrontendCall) throws(SwarmError) {
        try Self.check(call)
        policySession = solve.sourcePolicySession.isEmpty ? nil : solve.sourcePolicySession
        if call.options["context"] != nil { folders = (nil, nil) }
        guard solve.sourcePolicy.isEmpty, call.sourcePolicies.isEmpty else {
            throw Self.refusal(
                "a source policy in JSON (EXPERIMENTAL_BUILDKIT_SOURCE_POLICY)",
                "Use a Dockerfile.rego, or the swarm's image policy")
        }
        for (key, value) in call.options.sorted(by: <) { try add(key, value, call.inputs) }
        let first: WireSolve.Exporter = .with {
            ($0.type, $0.options) = (solve.firstExporter, solve.firstExporterOptions)
        }
        for exporter in solve.exporters.isEmpty ? [first] : solve.exporters where !exporter.type.isEmpty {
            try add(exporter)
        }
        names = names.withoutRepeats
        query += names.map { ("t", $0) }
        for (name, map) in [("buildargs", arguments), ("labels", labels)] {
            query.append((name, JSONValue.object(map.map { JSONMember($0.key, .string($0.value)) }).compact))
        }
        if !solve.caches.imports.isEmpty { query.append(("cachefrom", "1")) }
        if !solve.caches.exports.isEmpty { query.append(("cacheto", "1")) }
    }

    static func refusal(_ subject: String, _ remedy: String) -> SwarmError {
        SwarmError(.invalidArgument, "cannot build: swarmd's builder does not support \(subject). \(remedy)")
    }

    /// With the argument `BUILDKIT_SYNTAX`, buildx names the frontend's image. The builder checks that argument.
    static func check(_ call: WireFrontendCall) throws(SwarmError) {
        guard call.graph.isEmpty else {
            // buildx looks for a policy in a repository in this way, and goes on after the words "not found".
            throw SwarmError(
                .notFound,
                "remote file not found: swarmd fetches no Dockerfile or bake file for its client. Download it")
        }
        guard
            call.frontend == (call.options["build-arg:BUILDKIT_SYNTAX"] == nil ? "dockerfile.v0" : "gateway.v0")
                || call.frontend == "dockerfile.v0"
        else { throw refusal("the frontend \(call.frontend.debugDescription)", "Build from a Dockerfile") }
    }

    private mutating func add(_ key: String, _ value: String, _ inputs: [String: WireGraph]) throws(SwarmError) {
        let kind: Substring = key.prefix { $0 != ":" }
        let name: String? = kind.endIndex == key.endIndex ? nil : String(key[kind.endIndex...].dropFirst())
        switch (kind, name) {
        case ("build-arg", let name?): arguments[name] = value
        case ("label", let name?): labels[name] = value
        case ("local-sessionid", let name?): sessions[name] = value
        case ("context", nil) where value.hasPrefix(Self.uploadPrefix + "/"):
            upload = String(value.dropFirst(Self.uploadPrefix.count))
        case ("context", nil): query.append(("remote", value))
        case ("context", let name?) where value.hasPrefix("docker-image://"):
            images[name] = String(value.trimmingPrefix("docker-image://"))
        case ("context", let name?) where value.hasPrefix("input:"):
            builds[name] = inputs[String(value.trimmingPrefix("input:"))].flatMap(BuildLink.reference) ?? ""
        case ("dockerfilekey", nil): folders.dockerfile = value
        case ("no-cache", nil) where value.isEmpty: query.append(("nocache", "1"))
        case ("platform", nil) where !value.contains("," as Character): query.append(("platform", value))
        case ("image-resolve-mode", nil) where ["pull", "local", "default"].contains(value):
            query.append(("pull", value == "pull" ? "1" : "0"))
        case ("add-hosts", nil): query += value.split(separator: ",").map { ("extrahosts", String($0)) }
        case ("cache-from", nil), ("cache-imports", nil): query.append(("cachefrom", "1"))
        case ("source", nil) where arguments["BUILDKIT_SYNTAX"] != nil: break
        case ("cmdline", nil) where arguments["BUILDKIT_SYNTAX"] != nil: break
        // The commit, for a record of the image's origin, and the features that other options need.
        case ("vcs", _?), ("frontend.caps", nil): break
        default:
            guard let classic = Self.renamed[key] else { throw Self.refusal(ofOption: key) }
            query.append((classic, value))
        }
    }

    private mutating func add(_ exporter: WireSolve.Exporter) throws(SwarmError) {
        guard ["moby", "image"].contains(exporter.type) else {
            throw Self.refusal(
                "--output type=\(exporter.type)", "Build an image, and then use docker save, or docker create and cp")
        }
        for (key, value) in exporter.options.sorted(by: <) {
            if key == "name" {
                names += value.split(separator: ",").map(String.init)
            } else if key.hasPrefix("annotation") {
                throw Self.refusal(ofOption: "annotation")
            } else if !Self.clientsOwn.contains(key) || exporter.type == "image" && key == "push" && value != "false" {
                throw Self.refusal("the output option \(key.debugDescription)", Self.ownBuilder)
            }
        }
    }

    private static func refusal(ofOption key: String) -> SwarmError {
        let known: (flag: String, remedy: String)? = refused[key.prefix { $0 != ":" }]
        return refusal(known?.flag ?? "the option \(key.debugDescription)", known?.remedy ?? ownBuilder)
    }
}
