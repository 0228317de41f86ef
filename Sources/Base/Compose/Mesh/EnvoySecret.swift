import SwarmCore

/// A part of the task's identity. Envoy follows renewals only if a file of its own describes each part.
enum EnvoySecret: String, CaseIterable {
    case certificate, roots

    var configKey: String { "mesh-\(rawValue)" }
    var path: String { "/etc/envoy/\(rawValue).json" }

    var reference: JSONValue {
        ["name": .string(rawValue), "sds_config": ["path_config_source": ["path": .string(path)]]]
    }

    var file: JSONValue {
        let folder: JSONValue = ["path": "/run/identity"]
        var secret: JSONValue = ["name": .string(rawValue)]
        switch self {
        case .certificate:
            secret["tls_certificate"] = [
                "certificate_chain": ["filename": "/run/identity/svid.pem"],
                "private_key": ["filename": "/run/identity/svid_key.pem"], "watched_directory": folder,
            ]
        case .roots:
            secret["validation_context"] = [
                "trusted_ca": ["filename": "/run/identity/bundle.pem"], "watched_directory": folder,
            ]
        }
        return ["resources": [Envoy.typed("extensions.transport_sockets.tls.v3.Secret", secret)]]
    }
}
