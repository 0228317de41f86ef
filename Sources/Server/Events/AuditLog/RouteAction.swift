import SwarmModel

/// What a route does, in the audit log's terms.
///
/// It follows from the method and the pattern, so a new route that changes something is recorded without being listed.
package struct RouteAction: Sendable, Equatable {
    package var kind: String
    package var verb: String
    /// False for a route of which only refusals are recorded.
    package var isRecorded: Bool

    package var name: String { kind + "." + verb }

    /// Reads that hand out credentials or data, and changes whose pattern says too little.
    private static let named: [String: (kind: String, verb: String)] = [
        "GET /swarm": ("swarm", "inspect"),
        "GET /swarm/unlockkey": ("swarm", "unlock-key"),
        "GET /containers/{id}/archive": ("container", "copy-from"),
        "GET /containers/{id}/attach/ws": ("container", "attach"),
        "GET /containers/{id}/export": ("container", "export"),
        "GET /swarmd/exec/{id}/ws": ("container", "exec-start"),
        "GET /images/get": ("image", "save"),
        "GET /images/{name...}/get": ("image", "save"),
        "PUT /containers/{id}/archive": ("container", "copy-to"),
        "DELETE /containers/{id}/{alias}": ("container", "unlink"),
        "DELETE /swarmd/volumes/{name}/copies/{id}": ("volume", "discard"),
        "POST /auth": ("registry", "login"),
        "POST /build": ("image", "build"),
        "POST /commit": ("container", "commit"),
        "POST /exec/{id}/start": ("container", "exec-start"),
        "POST /images/create": ("image", "pull"),
        "POST /secrets/{id}/matches": ("secret", "compare"),
        "POST /swarmd/backup": ("swarm", "backup"),
        "POST /swarmd/backup/upload": ("swarm", "backup"),
        "POST /swarmd/build": ("image", "build"),
        "POST /swarmd/edge": ("edge", "update"),
        "POST /swarmd/identity": ("identity", "update"),
        "POST /swarmd/volume-stacks/{name}/restore": ("volume", "restore"),
        "POST /swarmd/restore": ("swarm", "restore"),
    ]

    /// The patterns of the `GET` routes that are recorded when they succeed.
    package static let recordedReads = Set(named.keys.filter { $0.hasPrefix("GET ") }.map { String($0.dropFirst(4)) })

    /// Routes that change nothing although their method may.
    private static let harmless: Set<String> = [
        "POST /containers/{id}/wait", "POST /containers/{id}/resize", "POST /exec/{id}/resize",
        "POST /swarmd/admission/review", "POST /swarmd/image-review", "POST /swarmd/image-availability",
        "POST /swarmd/image-access", "POST /swarmd/mounts/sources",
        "POST /swarmd/mounts/review", "POST /swarmd/rehearsal", "POST /swarmd/containers/{id}/resize",
        "POST /swarmd/volume-comparison", "POST /swarmd/stacks/{name}/check", "POST /swarmd/stacks/{name}/plan",
        // Each build and prune on these connections gets the record of its classic route.
        "POST /grpc", "POST /session",
        // A sign-in that succeeds is recorded as the creation of its token.
        "POST /swarmd/sign-in/{name}/start", "POST /swarmd/sign-in/{name}/finish",
    ]

    package init(method: String, pattern: String) {
        let route = method + " " + pattern
        if let named = Self.named[route] {
            (kind, verb, isRecorded) = (named.kind, named.verb, true)
            return
        }
        var pieces = pattern.split(separator: "/")
        if pieces.first == "swarmd" { pieces.removeFirst() }
        let noun = pieces.first ?? ""
        kind = noun.hasSuffix("ies") ? noun.dropLast(3) + "y" : String(noun.hasSuffix("s") ? noun.dropLast() : noun)
        // The name under which the store has it.
        if kind == "policy" { kind = "stack-policy" }
        let isRead = method == "GET" || method == "HEAD"
        isRecorded = !isRead && !Self.harmless.contains(route)
        let word = pieces.dropFirst().last { !$0.hasPrefix("{") && $0 != "json" }
        if method == "DELETE" {
            verb = "remove"
        } else if let word {
            verb = String(word)
        } else if isRead {
            verb = pattern.contains("{") ? "inspect" : noun.hasSuffix("s") ? "list" : "read"
        } else {
            verb = method == "POST" ? "create" : "update"
        }
        // The settings are the swarm's own.
        if kind == "volume-setting", !isRead { (kind, verb) = ("swarm", "update") }
    }

    /// Some routes do one of two things, depending on a parameter.
    package mutating func refine(query: [(name: String, value: String)]) {
        func has(_ name: String) -> Bool { query.contains { $0.name == name && !$0.value.isEmpty } }
        if name == "image.pull", has("fromSrc") { verb = "import" }
        // Docker's client sends `rollback=none` with an ordinary update.
        let rollback: String? = query.first { $0.name == "rollback" }?.value
        if name == "service.update", rollback == "previous" { verb = "rollback" }
        if kind == "volume", verb == "confirm-retention" || verb == "restore", has("dry-run") { verb += "-preview" }
    }

    /// The object as the client named it. Only parameters that are listed here can reach a record.
    package func object(captures: [String: String], query: [(name: String, value: String)]) -> AuditObject {
        func value(_ name: String) -> String { query.first { $0.name == name }?.value ?? "" }
        func tagged(_ image: String) -> String {
            let tag = value("tag")
            return Redaction.image(image.isEmpty || tag.isEmpty ? image : image + (tag.contains(":") ? "@" : ":") + tag)
        }
        var object = AuditObject(kind, name: captures["id"] ?? captures.min { $0.key < $1.key }?.value ?? "")
        switch name {
        case "container.create": object.name = value("name")
        case "container.rename": object.detail = value("name")
        case "container.kill": object.detail = value("signal")
        case "container.port-forward": object.detail = value("port")
        case "container.copy-from", "container.copy-to": object.detail = value("path")
        case "container.commit": (object.name, object.detail) = (value("container"), tagged(value("repo")))
        case "volume.discard": (object.name, object.detail) = (captures["name"] ?? "", "copy " + object.name)
        case "image.pull": object.name = tagged(value("fromImage"))
        case "image.import": object.name = tagged(value("repo"))
        case "image.push": object.name = tagged(object.name)
        case "image.tag": object.detail = tagged(value("repo"))
        case "image.save" where object.name.isEmpty:
            object.name = query.filter { $0.name == "names" }.map { Redaction.image($0.value) }.joined(separator: " ")
        default: break
        }
        if kind == "image" || kind == "distribution" { object.name = Redaction.image(object.name) }
        return object
    }
}
