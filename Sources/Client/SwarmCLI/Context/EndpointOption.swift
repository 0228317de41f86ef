import SwarmClient
import SwarmCore

/// The `--docker` flag of `context create` and `context update`.
enum EndpointOption {
    static let flag = Flag(
        "docker", .list("stringToString"),
        "Set the endpoint: host=ADDRESS,ca=FILE,cert=FILE,key=FILE,skip-tls-verify=BOOL or from=CONTEXT")

    /// Replaces the context's whole endpoint, as Docker's client does.
    static func apply(_ texts: [String], to context: inout DockerContext, _ resolver: EndpointResolver) throws {
        var values: [String: String] = [:]
        for field in try texts.flatMap({ try CommaFields.parse($0) }) {
            let (key, value) = field.keyAndValue
            guard let value else { throw CommandFailure("--docker \(field) must be formatted as key=value") }
            guard ["from", "host", "ca", "cert", "key", "skip-tls-verify"].contains(key) else {
                throw CommandFailure("unable to create docker endpoint config: unrecognized config key: \(key)")
            }
            values[key] = value
        }
        if let name = values["from"] {
            guard values.count == 1 else { throw CommandFailure("--docker from= cannot be combined with other keys") }
            let source = try resolver.context(named: name)
            (context.host, context.skipsVerification) = (source.host, source.skipsVerification)
            context.tlsFiles = source.tlsFiles
            return
        }
        guard let host = values["host"] else { throw CommandFailure("--docker needs host=ADDRESS or from=CONTEXT") }
        guard (values["cert"] == nil) == (values["key"] == nil) else {
            throw CommandFailure("--docker needs cert= and key= together")
        }
        context.host = try EngineHost(host).description
        context.skipsVerification = try GoNumber.bool(values["skip-tls-verify"] ?? "false")
        context.tlsFiles = [:]
        for key in ["ca", "cert", "key"] {
            guard let path = values[key] else { continue }
            let text = try TextFile.text(path).text
            guard text.contains("-----BEGIN ") else { throw CommandFailure("--docker \(key)=\(path): not a PEM file") }
            context.tlsFiles[key + ".pem"] = Array(text.utf8)
        }
    }
}
