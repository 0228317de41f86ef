import SwarmCore
import SwarmModel

/// Reads `x-swarmd.mesh`. An empty value is an error, because an unset variable must not widen a rule.
struct MeshReader {
    typealias Field = MeshSettings.Field

    private(set) var diagnostics: [Diagnostic] = []

    /// Nil for a service outside the mesh.
    mutating func settings(of service: Value.Entry) -> MeshSettings? {
        guard let value = service.value[OptionExtension.key]?[MeshSettings.key] else { return nil }
        let field: Field = Field(value: value, path: "services.\(service.key).x-swarmd.mesh")
        var mesh: MeshSettings = MeshSettings(field: field)
        if let isOn = value.isNull ? true : Checker.flag(field.text) { return isOn ? mesh : nil }
        check(field, keys: ["port", "allow", "calls", "routes", "tracing", "config", "image", "resources"])
        if let port = field["port"] {
            mesh.port = UInt16(clamping: number(port, in: 1...65_535))
            if [MeshSettings.inboundPort, MeshSettings.outboundPort, MeshSettings.metricsPort].contains(mesh.port) {
                fail(port, "the proxy listens on \(port.text); let the application serve plain HTTP on another port")
            }
        }
        if let allow = field["allow"] {
            if mesh.port == nil { fail(allow, "needs port, because without it the proxy accepts no calls") }
            mesh.allow = allow.text == AllowRule.nobody ? [] : items(allow, mayBeEmpty: true).map { grant($0) }
        }
        for item in items(field["calls"], mayBeEmpty: true) {
            if case .service(let name, .named(let stack))? = caller(item)?.source {
                mesh.calls.append((stack, name))
            } else {
                fail(item, "must be STACK/SERVICE; the services of this stack need no entry")
            }
        }
        mesh.routes = items(field["routes"], mayBeEmpty: true).compactMap { route($0) }
        mesh.tracing = field["tracing"].flatMap { tracing($0) }
        if let config = field["config"], !text(config).isEmpty {
            mesh.config = config
            for other in ["allow", "calls", "routes", "tracing"].compactMap({ field[$0] }) {
                fail(other, "cannot be used with config, which replaces the proxy's whole configuration")
            }
        }
        if let image = field["image"] {
            mesh.image = image.text
            if ImageReference(image.text) == nil { fail(image, "is not the name of an image") }
        }
        if let resources = field["resources"], let shape = DeployShape.object["resources"]?.shape {
            let options: StackOptions = StackOptions(workingDirectory: "/", environment: [:], interpolates: false)
            var checker = Checker(options, minorVersion: .max, directory: "/", projectDirectory: "/", variables: [:])
            mesh.resources = checker.check(resources.value, shape, Path([resources.path]))
            diagnostics += checker.findings.diagnostics
        }
        return mesh
    }

    private mutating func grant(_ field: Field) -> MeshSettings.Grant {
        let isLong: Bool = field.value.entries != nil
        if isLong { check(field, keys: ["from", "paths", "methods"], needs: "from") }
        var grant = MeshSettings.Grant(callers: items(isLong ? field["from"] : field).compactMap { caller($0) })
        grant.paths = items(field["paths"]).map { path($0) }
        for method in items(field["methods"]) {
            if !Self.isToken(method.text) { fail(method, "is not a method such as GET") }
            grant.methods.append(method.text.uppercased())
        }
        return grant
    }

    private mutating func caller(_ field: Field) -> AllowRule? {
        if let rule = try? AllowRule(field.text), rule.peer == nil, rule.ports == nil { return rule }
        fail(field, "must be SERVICE, STACK/SERVICE, STACK/* or *, without a port or a peer")
        return nil
    }

    private mutating func route(_ field: Field) -> MeshSettings.Route? {
        check(field, keys: ["service", "path", "headers", "to", "mirror", "delay", "status"], needs: "service")
        guard let service = field["service"] else { return nil }
        var route: MeshSettings.Route = MeshSettings.Route(service: service)
        if let own = field["path"] { route.path = path(own) }
        for (name, value) in pairs(field["headers"]) {
            if !Self.isToken(name.text) { fail(name, "is not the name of a header") }
            route.headers.append((name.text.lowercased(), text(value)))
        }
        if let weights = field["to"], weights.value.text == nil {
            route.destinations = pairs(weights).map { ($0.key, number($0.value, in: 0...10_000)) }
            if route.destinations.allSatisfy({ $0.weight == 0 }) { fail(weights, "needs a weight above 0") }
        } else {
            route.destinations = [(field["to"] ?? service, 1)]
        }
        if let (target, share) = shared(field["mirror"], "to") { route.mirror = (target, share) }
        if let (code, share) = shared(field["status"], "code") { route.status = (number(code, in: 200...599), share) }
        if let (time, share) = shared(field["delay"], "time") {
            let nanoseconds: Int64 = (try? GoDuration.parse(time.text)) ?? 0
            if !(1_000_000...3_600_000_000_000).contains(nanoseconds) {
                fail(time, "must be a duration from 1ms to 1h")
            }
            route.delay = (nanoseconds, share)
        }
        return route
    }

    private mutating func tracing(_ field: Field) -> MeshSettings.Tracing? {
        guard let (address, share) = shared(field, "address") else { return nil }
        let url: URLParts = URLParts(text(address))
        let isGRPC: Bool = url.scheme == "grpc" || url.authority.hasSuffix(":4317")
        guard url.scheme == nil || url.scheme == "http" || url.scheme == "grpc",
            let (host, digits) = URLParts.split(url.authority), KeyRule.name.allows(String(host)),
            let port = UInt16(digits ?? (isGRPC ? "4317" : "4318")), port > 0, !url.target.contains(" ")
        else {
            fail(address, "must be an OTLP address without TLS, such as http://collector:4318 or grpc://collector:4317")
            return nil
        }
        let path: String = url.target.count > 1 ? String(url.target) : "/v1/traces"
        return MeshSettings.Tracing(host: String(host), port: port, path: isGRPC ? nil : path, share: share)
    }

    // MARK: Forms

    /// `VALUE`, or `{KEY: VALUE, share: 10%}`.
    private mutating func shared(_ field: Field?, _ key: String) -> (Field, Share)? {
        guard let field else { return nil }
        guard field.value.entries != nil else { return (field, Share.all) }
        check(field, keys: [key, "share"], needs: key)
        let share: Share? = Share(field["share"]?.text ?? "100%")
        if share == nil { fail(field["share"] ?? field, "must be a share from 0% to 100%, with the percent sign") }
        return field[key].map { ($0, share ?? Share.all) }
    }

    private mutating func check(_ field: Field, keys: [String], needs required: String? = nil) {
        for (key, _) in pairs(field) where !keys.contains(key.text) && !key.text.hasPrefix("x-") {
            fail(key, "is not a known key; use \(keys.joined(separator: ", "))")
        }
        if let required, field.value.entries != nil, field[required] == nil { fail(field, "\(required) is required") }
    }

    private mutating func pairs(_ field: Field?) -> [(key: Field, value: Field)] {
        guard let field else { return [] }
        if field.value.entries == nil { fail(field, "must be a mapping, not \(field.value.kindName)") }
        // The order of a mapping means nothing, so it must not change the proxy's configuration.
        return limited(field.value.entries ?? [], field).sorted { $0.key < $1.key }.map { entry in
            let path: String = "\(field.path).\(entry.key)"
            let key: Value = Value(.string(entry.key), at: entry.keyPosition)
            return (Field(value: key, path: path), Field(value: entry.value, path: path))
        }
    }

    /// A list, or its one item.
    private mutating func items(_ field: Field?, mayBeEmpty: Bool = false) -> [Field] {
        guard let field else { return [] }
        guard let list = field.value.list else { return [field] }
        if list.isEmpty, !mayBeEmpty { fail(field, "must not be empty") }
        return limited(list, field).enumerated().map { Field(value: $1, path: "\(field.path).\($0)") }
    }

    private mutating func limited<Item>(_ items: [Item], _ field: Field) -> [Item] {
        if items.count > MeshSettings.itemsMax { fail(field, "has more than \(MeshSettings.itemsMax) items") }
        return Array(items.prefix(MeshSettings.itemsMax))
    }

    private mutating func text(_ field: Field) -> String {
        let bytes: String.UTF8View = field.text.utf8
        if !(1...MeshSettings.textBytesMax).contains(bytes.count) || bytes.contains(where: { $0 < 0x20 }) {
            fail(field, "must be one line of text, of 1 to \(MeshSettings.textBytesMax) bytes")
        }
        if field.value.spelling != nil { fail(field, "YAML reads this as \(field.text); put it in quotes") }
        return field.text
    }

    private mutating func path(_ field: Field) -> String {
        let path: String = text(field)
        if !path.hasPrefix("/") || path.dropLast().contains("*")
            || path.contains(where: { "?# ".contains($0) || !$0.isASCII })
        {
            fail(field, "must be a path as in a URL, such as /orders, without a query and with * only at its end")
        }
        return path
    }

    private mutating func number(_ field: Field, in range: ClosedRange<Int>) -> Int {
        if let number = Int(field.text), range.contains(number) { return number }
        fail(field, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        return range.upperBound
    }

    private static func isToken(_ text: String) -> Bool {
        KeyRule.name.allows(text) && text.utf8.count <= MeshSettings.textBytesMax
    }

    private mutating func fail(_ field: Field, _ message: String) { diagnostics.append(field.error(message)) }
}
