import SwarmCore
import SwarmModel

/// What one of Docker's routes does with its parameters and with the members of its body.
struct RouteFields: Sendable {
    /// Where the response has room for warnings.
    enum Channel: Sendable {
        /// The list `Warnings`.
        case list
        /// The string `Warning`, which Docker's client does not print.
        case text
        case header
    }

    var query = FieldTable(keys: "")
    var body: FieldTable?
    var channel = Channel.header

    private static func query(_ used: String) -> RouteFields { RouteFields(query: FieldTable(keys: used)) }

    private static func body(_ table: FieldTable, query used: String = "", _ channel: Channel = .header) -> Self {
        RouteFields(query: FieldTable(keys: used), body: table, channel: channel)
    }

    /// By method and pattern. A route that is not here takes no parameters.
    static let all: [String: RouteFields] = Dictionary(
        groups.flatMap { group in group.routes.map { ($0, group.fields) } }, uniquingKeysWith: { first, _ in first })

    /// In the order of the manual.
    static let groups: [(routes: [String], fields: RouteFields)] = containers + images + swarm + lists

    private static let containers: [([String], RouteFields)] = [
        (["POST /containers/create"], body(.containerCreation, query: "name platform", .list)),
        (["POST /containers/{id}/update"], body(.containerUpdate, .list)),
        (["POST /containers/{id}/start"], RouteFields(query: start)),
        (["POST /containers/{id}/stop", "POST /containers/{id}/restart"], query("t signal")),
        (["POST /containers/{id}/kill"], query("signal")),
        (["POST /containers/{id}/wait"], query("condition")),
        (["POST /containers/{id}/rename"], query("name")),
        (["POST /containers/{id}/resize", "POST /exec/{id}/resize"], query("h w")),
        (
            ["POST /containers/{id}/attach", "GET /containers/{id}/attach/ws"],
            query("detachKeys logs stream stdin stdout stderr")
        ),
        (["DELETE /containers/{id}", "DELETE /containers/{id}/{alias}"], query("v force link")),
        (["GET /containers/{id}/json"], query("size")),
        (["GET /containers/{id}/top"], query("ps_args")),
        (["GET /containers/{id}/stats"], query("stream one-shot")),
        (["GET /containers/{id}/archive", "HEAD /containers/{id}/archive"], query("path")),
        (["PUT /containers/{id}/archive"], query("path noOverwriteDirNonDir copyUIDGID")),
        (["POST /containers/{id}/exec"], body(.execCreation)),
        (["POST /exec/{id}/start"], body(.execStart)),
        (["POST /networks/create"], body(.networkCreation, .text)),
        (["POST /networks/{id}/connect", "POST /networks/{id}/disconnect"], body(.connection)),
        (["GET /networks/{id}"], query("verbose scope")),
        (["POST /volumes/create"], body(.volumeCreation)),
    ]

    private static let start = FieldTable(keys: "")
        .refusal(
            "checkpoint", .isSet, "there are no checkpoints, so the container would start afresh; start it without one"
        )
        .warning("checkpoint-dir", .isSet, "there are no checkpoints")
        .silent("detachKeys", "the request to attach decides")

    private static let images: [([String], RouteFields)] = [
        (["POST /commit"], body(.commit, query: "container repo tag author comment changes pause")),
        (["POST /images/create"], RouteFields(query: imageCreation)),
        (["POST /images/{name...}/push"], RouteFields(query: FieldTable(keys: "tag").refusing("platform"))),
        (["POST /images/{name...}/tag"], query("repo tag")),
        (["DELETE /images/{name...}"], RouteFields(query: imageRemoval)),
        (["POST /images/load"], RouteFields(query: onePlatform("").silent("quiet", "a load shows no progress"))),
        (
            ["GET /images/get", "GET /images/{name...}/get", "GET /images/{name...}/history"],
            RouteFields(query: onePlatform("names"))
        ),
        (["GET /images/{name...}/json"], RouteFields(query: onePlatform("").warning("manifests", .isSet, notShown))),
        (["GET /images/json"], RouteFields(query: imageList)),
        (["GET /images/search"], query("term limit filters")),
        (["POST /auth"], body(.login)),
    ]

    private static let notShown = "this engine does not report it"

    private static let imageCreation = FieldTable(keys: "fromImage repo tag changes")
        .refusal("fromSrc", .other(than: "-"), "this engine downloads no archive; send it as the request's body")
        .warning("message", .isSet, "an imported image has no comment; add a label with changes")
        .warning("platform", .foreignPlatform, "an imported image gets this node's platform")

    private static let imageRemoval = FieldTable(keys: "force")
        .refusing("platforms")
        .silent("noprune", "no parent image is ever removed with its child")

    private static let imageList = FieldTable(keys: "filters")
        .warning("shared-size manifests identity", .isSet, notShown)
        .silent("all digests", "all images are always listed, with their digests")

    private static func onePlatform(_ used: String) -> FieldTable {
        FieldTable(keys: used).warning("platform", .foreignPlatform, "a node keeps one platform of each image")
    }

    private static let swarm: [([String], RouteFields)] = [
        (
            ["POST /services/create", "POST /services/{id}/update"],
            body(
                .service,
                query: "version registryAuthFrom rollback fileLabels fileKeys rehearsed \(DataConsent.parameter)", .list
            )
        ),
        (["GET /services/{id}"], query("insertDefaults")),
        (["POST /secrets/create", "POST /secrets/{id}/update"], body(.secret, query: "version")),
        (["POST /configs/create", "POST /configs/{id}/update"], body(.config, query: "version")),
        (["POST /swarm/init"], body(.swarmInit)),
        (
            ["POST /swarm/update"],
            body(.swarm, query: "version rotateWorkerToken rotateManagerToken rotateManagerUnlockKey")
        ),
        (["POST /swarm/join"], body(.swarmJoin)),
        (["POST /swarm/unlock"], body(.swarmUnlock)),
        (["POST /nodes/{id}/update"], body(.node, query: "version")),
        (["POST /swarm/leave", "DELETE /volumes/{name}"], query("force")),
        (["DELETE /nodes/{id}"], query("force wiped")),
    ]

    private static let lists: [([String], RouteFields)] = [
        (["GET /containers/json"], query("all limit size filters")),
        (["GET /services"], query("filters status")),
        (["GET /events"], query("since until filters")),
        (["GET /system/df"], query("type")),
        (
            ["GET /services/{id}/logs", "GET /tasks/{id}/logs"],
            query("stdout stderr follow since until tail timestamps details grep ignore-case")
        ),
        (["GET /containers/{id}/logs"], query("stdout stderr follow since until tail timestamps details")),
        (
            ["networks", "volumes", "nodes", "tasks", "secrets", "configs", "plugins"].map { "GET /\($0)" }
                + ["containers", "images", "networks", "volumes"].map { "POST /\($0)/prune" }, query("filters")
        ),
    ]
}

extension FieldTable {
    /// For a platform without which the request would remove or publish another image than the one meant.
    fileprivate func refusing(_ name: String) -> FieldTable {
        refusal(name, .foreignPlatform, "a node keeps one platform of each image; leave it out to mean that one")
    }
}

extension FieldCondition {
    /// Clients write a platform as `linux/amd64` or as a JSON object.
    fileprivate static let foreignPlatform = FieldCondition("for another architecture than the node's") { value, _ in
        let text = value.text ?? ""
        let object = try? JSONValue(parsing: Array(text.utf8))
        let parts = text.lowercased().split(separator: "/").map(String.init).drop { $0 == "linux" }
        let architecture = object.map { $0["architecture"]?.text ?? "" } ?? parts.first ?? ""
        return !["", MachineArchitecture.imageName].contains(Platform.normalized(architecture: architecture))
    }
}
