import SwarmCore
import SwarmModel

/// What a service's `x-swarmd.mesh` says.
struct MeshSettings {
    static let key: String = "mesh"
    static let inboundPort: UInt16 = 443
    static let outboundPort: UInt16 = 15001
    static let metricsPort: UInt16 = 15090
    static let generatedPath: String = "/etc/envoy/mesh.json"
    /// Of each list and mapping.
    static let itemsMax: Int = 100
    static let textBytesMax: Int = 1024

    /// A value with its place, for diagnostics.
    struct Field {
        let value: Value
        let path: String

        var text: String { value.text ?? "" }

        subscript(key: String) -> Field? { value[key].map { Field(value: $0, path: "\(path).\(key)") } }

        func error(_ message: String) -> Diagnostic { Diagnostic(.error, at: value.position, path: path, message) }
        func warning(_ kind: WarningKind, subject: String? = nil, _ message: String) -> Diagnostic {
            Diagnostic(kind, at: value.position, path: path, subject: subject, message)
        }
    }

    struct Grant {
        let callers: [AllowRule]
        /// Empty lists admit all.
        var paths: [String] = []
        var methods: [String] = []
    }

    struct Route {
        let service: Field
        var path: String = "/"
        var headers: [(name: String, value: String)] = []
        var destinations: [(service: Field, weight: Int)] = []
        var mirror: (service: Field, share: Share)?
        var delay: (nanoseconds: Int64, share: Share)?
        var status: (code: Int, share: Share)?
    }

    struct Tracing {
        let host: String
        let port: UInt16
        /// Nil for gRPC.
        let path: String?
        let share: Share
    }

    let field: Field
    var port: UInt16?
    var allow: [Grant]?
    /// Services of other stacks.
    var calls: [(stack: String, service: String)] = []
    var routes: [Route] = []
    var tracing: Tracing?
    var config: Field?
    var image: String = "envoyproxy/envoy:v1.40.2"
    var resources: Value?

    /// Otherwise `config` names one of the stack's configs.
    static func isFile(_ config: String) -> Bool { config.contains("/") || config.contains(".") }
}

/// A service that a proxy reaches with mutual TLS.
struct MeshServer {
    let stack: String
    let key: String
    /// What routes call it.
    let reference: String
    /// Unknown for a service of another stack.
    var port: UInt16?
    var hosts: [String]
    var hasVirtualIP: Bool = true

    var name: String { "\(stack)_\(key)" }

    /// Envoy refuses a URL with an underscore in its host.
    static func host(_ name: String) -> String { name.lowercased().replacing("_", with: "-") }
}

extension ServiceSpec {
    /// Whether `mesh` has generated this service.
    var isMeshProxy: Bool { labels?[Self.meshProxyLabel] != nil && isSidecar }
}
