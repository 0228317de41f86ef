extension ContainerdRuntimeService {
    /// The `X-Registry-Auth` of the last pull from this repository since the daemon started.
    package func lastPullLogin(for repository: String) async -> String? {
        await images.usage.registryAuth(for: repository)
    }
}
