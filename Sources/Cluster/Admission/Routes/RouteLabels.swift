import SwarmCore
package import SwarmModel

/// The `traefik.*` labels of one service.
package struct RouteLabels: Sendable {
    package enum Kind: String, Sendable {
        case router = "routers", service = "services", middleware = "middlewares"

        package var noun: Substring { rawValue.dropLast() }
    }

    /// A router, a service or a middleware. Traefik has one namespace for each kind, across all services.
    package struct Object: Sendable, Hashable {
        /// `http`, `tcp` or `udp`.
        package let transport: String
        package let kind: Kind
        package var name: String

        package func key(_ field: String) -> String { "traefik.\(transport).\(kind.rawValue).\(name).\(field)" }
    }

    /// One label of an object.
    package struct Setting: Sendable {
        package let key: String
        package let object: Object
        /// The rest of the key, in lower case.
        package let field: String
        package let value: String

        package var listedValues: [String] {
            value.split { $0 == "," || $0.isWhitespace }.map(String.init)
        }

        /// The objects that the value names. Those of other providers keep their suffix, such as `@file`.
        package var references: [Object] {
            let kind: Kind
            switch field {
            case "service", "errors.service": kind = .service
            case "middlewares", "chain.middlewares": kind = .middleware
            default: return []
            }
            return listedValues.map { name in
                // Traefik 2 calls the provider `docker`.
                let suffix: Int = ["@swarm", "@docker"].first(where: name.hasSuffix)?.count ?? 0
                return Object(transport: object.transport, kind: kind, name: String(name.dropLast(suffix)))
            }
        }

        package var isRule: Bool { object.kind == .router && field == "rule" }
    }

    /// The middlewares that change only the requests of their own router.
    package static let middlewareTypes: Set<Substring> = [
        "addprefix", "basicauth", "buffering", "chain", "circuitbreaker", "compress", "contenttype", "digestauth",
        "encodedcharacters", "errors", "forwardauth", "grpcweb", "headers", "inflightconn", "inflightreq",
        "ipallowlist", "ipwhitelist", "passtlsclientcert", "ratelimit", "redirectregex", "redirectscheme",
        "replacepath", "replacepathregex", "retry", "stripprefix", "stripprefixregex",
    ]

    /// In the order of their keys.
    package private(set) var settings: [Setting] = []
    /// Keys that Traefik cannot read. Some of them stop it from reading any service.
    package private(set) var malformedKeys: [String] = []
    /// Keys that configure Traefik as a whole, such as its default certificate.
    package private(set) var globalKeys: [String] = []
    /// The hosts in the routers' rules.
    package private(set) var hosts: Set<String> = []
    /// The remaining labels, by their key in lower case and without `traefik.`.
    private var options: [String: String] = [:]
    package private(set) var objects: Set<Object> = []
    private var settingsByObject: [Object: [Setting]] = [:]
    /// The ports of all Traefik services.
    private var portsByTransport: [String: [TaskPort]] = [:]

    /// Nil if there are none.
    package init?(_ labels: [String: String]?) {
        let own: [(key: String, value: String)] = (labels ?? [:]).lazy.filter { Self.isTraefik($0.key) }
            .sorted { $0.key < $1.key }
        guard !own.isEmpty else { return nil }
        for (key, value) in own { add(key, value) }
    }

    package static func isTraefik(_ key: String) -> Bool {
        key.utf8.first.map { $0 | 0x20 } == UInt8(ascii: "t") && key.lowercased().utf8.starts(with: "traefik.".utf8)
    }

    /// Nil if the label has another value.
    package var isEnabled: Bool? {
        if Self.isTrue(options["enable"]) { return true }
        return ["0", "f", "false", nil].contains(options["enable"]?.lowercased()) ? false : nil
    }
    package var network: String? { options["swarm.network"] ?? options["docker.network"] }
    package var usesVirtualIP: Bool { Self.isTrue(options["swarm.lbswarm"] ?? options["docker.lbswarm"]) }

    /// Whether `traefik.enable` is there, with any value.
    package var hasSwitch: Bool { options["enable"] != nil }

    /// In the order of their names.
    package func objects(_ kind: Kind) -> [Object] {
        objects.filter { $0.kind == kind }.sorted { ($0.name, $0.transport) < ($1.name, $1.transport) }
    }

    /// In the order of their keys.
    package func settings(of object: Object) -> [Setting] { settingsByObject[object] ?? [] }

    package func setting(_ field: String, of object: Object) -> Setting? {
        settings(of: object).first { $0.field == field }
    }

    /// The ports of this service's tasks to which a router sends its requests.
    package func ports(of router: Object) -> [TaskPort] {
        guard let named = setting("service", of: router)?.references else {
            return portsByTransport[router.transport] ?? []
        }
        return named.withoutRepeats.flatMap { settings(of: $0) }.compactMap(Self.port)
    }

    /// Whether the label names the port of a Traefik service's servers.
    package static func isPort(_ key: String) -> Bool {
        isTraefik(key) && key.lowercased().hasSuffix(".loadbalancer.server.port")
    }

    /// The ports to which Traefik connects; nil if there are none.
    ///
    /// Traefik demands a port also of a service that only defines middlewares, or routes to others. That one is unused.
    package static func ports(of spec: ServiceSpec) -> [TaskPort]? {
        guard let labels = RouteLabels(spec.labels), labels.isEnabled == true else { return nil }
        let isOnlyServer: Bool = labels.settings.allSatisfy { $0.object.kind == .service }
        // Routers that name no service all have the same ports.
        var transports: Set<String> = []
        let routers: [Object] = labels.objects(.router).filter {
            labels.setting("service", of: $0) != nil || transports.insert($0.transport).inserted
        }
        let used: [TaskPort] = isOnlyServer ? labels.settings.compactMap(port) : routers.flatMap(labels.ports(of:))
        return used.isEmpty ? nil : Array(Set(used).sorted().prefix(TaskPort.maximumChecked))
    }

    private static func port(in setting: Setting) -> TaskPort? {
        guard setting.field == "loadbalancer.server.port" else { return nil }
        return TaskPort(setting.value + (setting.object.transport == "udp" ? "/udp" : "/tcp"))
    }

    /// With the router and the service that Traefik names after the swarm's service, where the labels define none.
    package func objects(ofService name: String) -> Set<Object> {
        var all: Set<Object> = objects
        for kind in [Kind.router, .service] where !all.contains(where: { $0.kind == kind }) {
            let implied: String = name.split { $0 == "-" || $0 == "_" }.joined(separator: "-")
            all.insert(Object(transport: "http", kind: kind, name: implied))
        }
        return all
    }

    private static func isTrue(_ text: String?) -> Bool { ["1", "t", "true"].contains(text?.lowercased()) }

    private mutating func add(_ key: String, _ value: String) {
        let written: [Substring.UTF8View] = key.utf8
            .split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard written.allSatisfy(Self.isSegment) else { return malformedKeys.append(key) }
        func part(_ index: Int, isRest: Bool = false) -> String {
            key[written[index].startIndex..<(isRest ? key.endIndex : written[index].endIndex)].lowercased()
        }
        let transport: String = part(1)
        guard ["http", "tcp", "udp", "tls"].contains(where: transport.hasPrefix) else {
            return options[part(1, isRest: true)] = value
        }
        guard transport != "tls" else { return globalKeys.append(key) }
        guard written.count > 4, ["http", "tcp", "udp"].contains(transport), let kind = Kind(rawValue: part(2)),
            written[3].allSatisfy(isNameByte)
        else { return malformedKeys.append(key) }
        let object: Object = Object(transport: transport, kind: kind, name: String(Substring(written[3])))
        let setting: Setting = Setting(key: key, object: object, field: part(4, isRest: true), value: value)
        settings.append(setting)
        objects.insert(object)
        settingsByObject[object, default: []].append(setting)
        if let port = Self.port(in: setting) { portsByTransport[transport, default: []].append(port) }
        if setting.isRule { hosts.formUnion(RouterRule(value)?.hosts ?? []) }
    }

    /// `NAME` or `NAME[INDEX]`.
    private static func isSegment(_ bytes: Substring.UTF8View) -> Bool {
        let index: Substring.UTF8View = bytes.drop(while: isNameByte)
        guard index.startIndex != bytes.startIndex else { return false }
        return index.isEmpty
            || index.first == UInt8(ascii: "[") && index.last == UInt8(ascii: "]")
                && UInt8(Substring(index.dropFirst().dropLast())) != nil
    }
}
