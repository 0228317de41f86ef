/// Why a registry that has answered does not give out an image. The API and the status of tasks carry the raw values.
package enum RegistryRefusal: String, Sendable, CaseIterable {
    /// Too many requests or pulls.
    case limit = "registry-limit"
    /// The login has expired or is wrong.
    case loginRefused = "registry-login-refused"
    /// There was no login, or it may not read the repository. Many registries answer the same for an unknown name.
    case loginRequired = "registry-login-required"
}

extension SwarmError {
    package var refusal: RegistryRefusal? { if case .registry(let refusal, _) = reason { refusal } else { nil } }
}
