import SwarmClient
package import SwarmCore

/// One of Docker's contexts: a name for a daemon's address and its TLS files.
package struct DockerContext: Sendable, Equatable {
    /// The context that is not stored, and stands for the flags and the environment.
    package static let defaultName = "default"
    package static let tlsFileNames = ["ca.pem", "cert.pem", "key.pem"]

    package var name: String
    package var host: String
    package var skipsVerification = false
    /// File contents by file name.
    package var tlsFiles: [String: [UInt8]] = [:]
    /// Other programs keep their own data in these two.
    private var metadata = JSONValue.object([])
    private var endpoints = JSONValue.object([])

    package var summary: String {
        get { metadata["Description"]?.text ?? "" }
        set { metadata = metadata.setting("Description", to: newValue.isEmpty ? nil : .string(newValue)) }
    }

    /// Whether swarmctl reaches the socket behind an ssh address through `sudo`. `node add` sets it.
    package var usesSudo: Bool {
        get { metadata["SwarmctlSudo"]?.isTrue ?? false }
        set { metadata = metadata.setting("SwarmctlSudo", to: newValue ? .bool(true) : nil) }
    }

    package init(name: String, host: String) { (self.name, self.host) = (name, host) }

    /// Reads a `meta.json`.
    package init(document: JSONValue) throws(SwarmError) {
        guard let name = document["Name"]?.text else { throw SwarmError(.invalidArgument, "it has no name") }
        self.init(name: name, host: document["Endpoints"]?["docker"]?["Host"]?.text ?? "")
        skipsVerification = document["Endpoints"]?["docker"]?["SkipTLSVerify"]?.isTrue ?? false
        metadata = .object(document["Metadata"]?.members ?? [])
        endpoints = .object(document["Endpoints"]?.members ?? [])
    }

    /// The content of `meta.json`.
    package var document: JSONValue {
        let endpoint = JSONValue.object([
            JSONMember("Host", .string(host)), JSONMember("SkipTLSVerify", .bool(skipsVerification)),
        ])
        return .object([
            JSONMember("Name", .string(name)), JSONMember("Metadata", metadata),
            JSONMember("Endpoints", endpoints.setting("docker", to: endpoint)),
        ])
    }

    package static func validate(name: String) throws(SwarmError) {
        guard name != defaultName else { throw SwarmError(.invalidArgument, "\"default\" is a reserved context name") }
        guard name.count > 1, name.utf8.first?.isAlphanumeric == true, name.isAlphanumeric(or: "_.+-") else {
            throw SwarmError(
                .invalidArgument,
                "context name \"\(name)\" is invalid, names are validated against regexp "
                    + "\"^[a-zA-Z0-9][a-zA-Z0-9_.+-]+$\"")
        }
    }
}

extension JSONValue {
    /// This object with one member replaced, added or, for nil, removed.
    func setting(_ key: String, to value: JSONValue?) -> JSONValue {
        var object = self
        object[key] = value
        return object
    }
}
