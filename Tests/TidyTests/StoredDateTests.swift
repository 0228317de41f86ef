import Testing

/// A clock can be wrong for a while. So each date of the model or of a resource needs a rule for that.
@Suite struct StoredDateTests {
    /// The dates, as `FILE.PROPERTY`, by what keeps a wrong one from lasting.
    private static let rules: [String: String] = [
        "DateRepair takes it back": """
        Cluster.createdAt Cluster.updatedAt Cluster.gossipKeysChangedAt Cluster.restoredAt Node.createdAt
        Node.updatedAt Node.returnedAt Service.createdAt Service.updatedAt Service.completedAt Service.faultExpiry
        Service.lastExecution Quarantine.since ScalingDecision.time PlacementState.time TrackedVolume.startedAt
        TrackedVolume.endedAt TrackedVolume.primarySince TrackedVolume.scheduledAt TrackedVolume.time
        VolumeVerification.time VolumeOperation.startedAt VolumeOperation.endedAt
        """,
        "Workspace.redated takes it back": """
        Service.startedAt SwarmTask.createdAt SwarmTask.updatedAt SwarmTask.timestamp SwarmTask.runningSince
        SwarmTask.notReadySince SwarmTask.startAfter TaskReplacement.deadline TaskReplacement.endedAt
        """,
        "its reader limits it, or ignores it if it lies too far ahead": """
        AccessToken.expiresAt AccessToken.issuedAt BackupPace.countedAt BackupPace.heldUntil BackupSeries.scheduledAt
        BackupSeries.verificationScheduledAt CanaryProgress.enteredAt CanaryProgress.holdingSince Cluster.removedNodes
        EdgeCertificate.attempts EdgeCertificate.successes EdgeCertificate.limitedUntil EdgeCertificate.retryAt
        IdentityKeys.trustedUntil SwarmTask.evictionDeadline TrackedVolume.keptUntil NodeVolumes.expiresAt
        NodeVolumes.setAsideAt
        """,
        "the CA's clock gives it": "EdgeCertificate.notBefore EdgeCertificate.notAfter",
        "it ends with its one use": "PeerRecord.expiresAt",
        "it is only shown, or is not stored": """
        ImagePolicy.updatedAt Network.createdAt Network.updatedAt Secret.createdAt Secret.updatedAt
        RolloutReports.createdAt RolloutReports.faultsEndAt RolloutReports.stepEndsAt VolumeOperation.backupTime
        QuarantineRequest.time
        """,
    ]

    @Test func `every stored date has a rule for a wrong clock`() {
        let property = #/^ +(?:(?:package|private)(?:\(set\))? )*(?:var|let) (\w+): \[?(?:\w+: )?Timestamp[^{]*$/#
        var found: Set<String> = []
        for file in TidyTests.files(under: "Sources")
        where file.module == "SwarmModel" || file.lines.contains(where: Self.declaresPayload) {
            let name: Substring = file.path.split(separator: "/").last?.dropLast(".swift".count) ?? ""
            for line in file.lines where line.containsBytes(of: "Timestamp") {
                // A local variable has a value, and no access level.
                guard !line.containsBytes(of: " = ") || line.trimmingPrefix(while: \.isWhitespace).hasPrefix("p"),
                    let match = line.firstMatch(of: property)
                else { continue }
                found.insert("\(name).\(match.1)")
            }
        }
        let known = Set(Self.rules.values.flatMap { $0.split(whereSeparator: \.isWhitespace).map(String.init) })
        #expect(found.symmetricDifference(known) == [], "see \"Add a date\" in contributing.md")
    }

    private static func declaresPayload(_ line: Substring) -> Bool {
        line.containsBytes(of: ": ResourcePayload") && line.containsBytes(of: "struct ")
    }
}
