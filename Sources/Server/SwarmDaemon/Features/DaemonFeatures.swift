enum DaemonFeatures {
    /// Every feature, in the order in which its routes are added and its hooks run.
    static let all: [any DaemonFeature.Type] = [
        // It copies Docker's routes for other managers, whose requests are audited where they arrive first.
        PeerStreams.self,
        // It must see a request before another feature can refuse it.
        Audit.self,
        FeatureLevels.self,
        WebhookSender.self,
        JobFeature.self,
        AutoscaleDriver.self,
        ImagePolicyFeature.self,
        ImageExchange.self,
        PullProgressRoute.self,
        BuildFeature.self,
        VolumeFeature.self,
        PersistedFileFeature.self,
        IdentityFeature.self,
        ExternalEndpointsRoute.self,
        VolumeAPIFeature.self,
        VolumeComparisonRoute.self,
        NetworkPolicyFeature.self,
        EncryptionFeature.self,
        ClusterPeering.self,
        EdgeFeature.self,
        ScrapeFeature.self,
        BackupFeature.self,
        VolumeBackupFeature.self,
        DeviceFeature.self,
        PressureFeature.self,
        // It uses `system df` with the build caches.
        DiskUsageRoute.self,
        CleanupRoutes.self,
        LogSearchFeature.self,
        SignInFeature.self,
        ExpiryFeature.self,
        CredentialsFeature.self,
        DoctorFeature.self,
        DataPathFeature.self,
        HostPortsFeature.self,
        FirewallFeature.self,
        ExplainRoute.self,
        RehearsalRoutes.self,
        // Its map shows what the network policies refuse.
        DashboardServer.self,
        StackFeature.self,
    ]
}
