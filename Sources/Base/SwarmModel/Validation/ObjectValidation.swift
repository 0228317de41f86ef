package import SwarmCore

extension SecretSpec {
    /// Largest secret, in bytes.
    package static let maximumDataBytes = 512_000

    /// Refuses bad names and data that is absent or too large; a secret with a driver has no data of its own.
    package func validate() throws(SwarmError) {
        try NameRule.checkFile(name)
        if let name = driver?.name, !name.isEmpty {
            // Secrets come from drivers only where a plugin brings one, and this engine has no plugins.
            throw Rejection.unknown("plugin \"\(name)\" not found")
        }
        guard (1..<Self.maximumDataBytes).contains(Base64.decode(lenient: data ?? "")?.count ?? 0) else {
            throw Rejection.invalid("secret data must be larger than 0 and less than 512000 bytes")
        }
    }
}

extension ConfigSpec {
    /// Largest config, in bytes.
    package static let maximumDataBytes = 1_024_000

    package func validate() throws(SwarmError) {
        try NameRule.checkFile(name)
        guard (1..<Self.maximumDataBytes).contains(Base64.decode(lenient: data ?? "")?.count ?? 0) else {
            throw Rejection.invalid("config data must be larger than 0 and less than 1024000 bytes")
        }
    }
}

extension NetworkSpec {
    /// Refuses bad names and address ranges that do not parse or do not hold their own gateway.
    package func validate() throws(SwarmError) {
        try NameRule.checkService(name)
        if let subnet = try DualStack.subnet(in: ipamOptions?.configs ?? []), !isDualStack {
            throw Rejection.invalid("invalid subnet \(subnet): only overlay and bridge networks can have IPv6")
        }
        for config in ipamOptions?.configs ?? [] where !config.isIPv6 {
            guard let text = config.subnet, !text.isEmpty else {
                if config.gateway?.isEmpty == false || config.range?.isEmpty == false {
                    throw Rejection.invalid("ipam configuration: if there's a gateway or range, subnet must be given")
                }
                continue
            }
            guard let subnet = IPv4Subnet(text) else {
                throw Rejection.invalid("ipam configuration: invalid subnet \(text)")
            }
            if let text = config.range, !text.isEmpty {
                guard let range = IPv4Subnet(text) else {
                    throw Rejection.invalid("ipam configuration: invalid range \(text)")
                }
                guard subnet.contains(range.network) && range.prefixLength >= subnet.prefixLength else {
                    throw Rejection.invalid("ipam configuration: subnet \(subnet) does not contain range \(text)")
                }
            }
            if let text = config.gateway, !text.isEmpty {
                guard let gateway = IPv4Address(text) else {
                    throw Rejection.invalid("ipam configuration: invalid gateway \(text)")
                }
                guard subnet.contains(gateway) else {
                    throw Rejection.invalid("ipam configuration: subnet \(subnet) does not contain gateway \(text)")
                }
            }
        }
    }
}

extension ClusterSpec {
    /// The shortest life of a node certificate: one hour, in nanoseconds.
    package static let minimumCertificateExpiry: Int64 = 3_600_000_000_000

    package func validate() throws(SwarmError) {
        if let name, !name.isEmpty, name != "default" {
            throw Rejection.engine("swarm spec must be named \"default\"")
        }
        if let expiry = caConfig?.nodeCertExpiry, expiry != 0, expiry < Self.minimumCertificateExpiry {
            throw Rejection.invalid("minimum certificate expiry time is: 1h0m0s")
        }
        if let period = dispatcher?.heartbeatPeriod, period < 0 {
            throw Rejection.invalid("heartbeat time period cannot be a negative duration")
        }
        for authority in caConfig?.externalCAs ?? [] { try authority.validate() }
    }

    /// The spec with Docker's defaults where it says nothing; what `GET /swarm` shows.
    package func withDefaults() -> ClusterSpec {
        var spec = self
        spec.name = "default"
        spec.labels = spec.labels ?? [:]
        if spec.orchestration?.taskHistoryRetentionLimit == nil {
            spec.orchestration = OrchestrationConfig(taskHistoryRetentionLimit: 5)
        }
        var raft = spec.raft ?? RaftConfig()
        raft.snapshotInterval = raft.snapshotInterval ?? 10_000
        raft.keepOldSnapshots = raft.keepOldSnapshots ?? 0
        raft.logEntriesForSlowFollowers = raft.logEntriesForSlowFollowers ?? 500
        if raft.electionTick == 0 { raft.electionTick = 10 }
        if raft.heartbeatTick == 0 { raft.heartbeatTick = 1 }
        spec.raft = raft
        if (spec.dispatcher?.heartbeatPeriod ?? 0) == 0 {
            spec.dispatcher = DispatcherConfig(heartbeatPeriod: 5_000_000_000)
        }
        var authority = spec.caConfig ?? CAConfig()
        if (authority.nodeCertExpiry ?? 0) == 0 { authority.nodeCertExpiry = 90 * 24 * 3_600_000_000_000 }
        spec.caConfig = authority
        spec.taskDefaults = spec.taskDefaults ?? TaskDefaults()
        spec.encryptionConfig = spec.encryptionConfig ?? EncryptionConfig()
        return spec
    }
}

extension ExternalCA {
    /// Checks in the words of Docker's engine and client, and refuses addresses without TLS: whoever listened there
    /// could ask for certificates as a manager does.
    package func validate() throws(SwarmError) {
        let (proto, url, certificate) = (proto ?? "", url ?? "", caCert ?? "")
        guard proto.lowercased() == "cfssl" else { throw Rejection.engine("invalid protocol: \"\(proto)\"") }
        guard !url.isEmpty else { throw Rejection.engine("the external-ca option needs a url= parameter") }
        guard url.lowercased().hasPrefix("https://") else {
            throw Rejection.engine("external CA \(url): invalid HTTP scheme: it must be https")
        }
        guard certificate.isEmpty || certificate.contains("-----BEGIN CERTIFICATE-----") else {
            throw Rejection.engine("CA cert for external CA must be in PEM format")
        }
    }
}
