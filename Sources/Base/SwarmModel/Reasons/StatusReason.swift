package import SwarmCore

/// Why a task, an update or a service is in its state. Code decides by this, so that messages can be reworded.
///
/// It is no enumeration, because a later release may send other codes.
package struct StatusReason: RawRepresentable, Sendable, Hashable, Codable {
    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
    package init(_ refusal: RegistryRefusal) { rawValue = refusal.rawValue }

    // MARK: Pending tasks

    package static let noAddress: Self = Self(rawValue: "no-address")
    package static let noSuitableNode: Self = Self(rawValue: "no-suitable-node")
    package static let hostPortInUse: Self = Self(rawValue: "host-port-in-use")
    package static let maxReplicas: Self = Self(rawValue: "max-replicas")
    /// Other nodes may fit, but the slot's untracked volumes are on one that does not.
    package static let volumeNode: Self = Self(rawValue: "volume-node")
    /// The node on whose disk the service has written to a bind mount cannot run the task.
    package static let folderNode: Self = Self(rawValue: "folder-node")
    /// The node with the volumes cannot run the task beside the one that it replaces.
    package static let noRoomBesidePredecessor: Self = Self(rawValue: "no-room-beside-predecessor")
    package static let volumeWait: Self = Self(rawValue: "volume-wait")
    /// The user has to restore the volume, or give it up.
    package static let volumeLost: Self = Self(rawValue: "volume-lost")
    /// A node has room, but keeps it for a task that is ahead in the queue.
    package static let queued: Self = Self(rawValue: "queued")
    /// Tasks of a lower priority are stopping to make room.
    package static let preempting: Self = Self(rawValue: "preempting")

    // MARK: Tasks on their nodes

    package static let awaitsStorage: Self = Self(rawValue: "awaits-storage")
    /// The user has to remove the service that `volume.wait-for` names.
    package static let awaitsOldService: Self = Self(rawValue: "awaits-old-service")
    package static let notReady: Self = Self(rawValue: "not-ready")
    package static let awaitsSidecar: Self = Self(rawValue: "awaits-sidecar")
    /// The task ends once its sidecars have.
    package static let stoppingSidecars: Self = Self(rawValue: "stopping-sidecars")
    package static let notListening: Self = Self(rawValue: "not-listening")
    package static let quarantined: Self = Self(rawValue: "quarantined")
    package static let draining: Self = Self(rawValue: "draining")
    /// The latest health check has failed, and the task has retries left.
    package static let failingHealthCheck: Self = Self(rawValue: "failing-health-check")
    package static let unhealthy: Self = Self(rawValue: "unhealthy")
    package static let exited: Self = Self(rawValue: "exited")
    package static let outOfMemory: Self = Self(rawValue: "out-of-memory")
    /// The node ran out of memory, and not the task at a limit of its own.
    package static let nodeOutOfMemory: Self = Self(rawValue: "node-out-of-memory")
    /// The node's disk is full or read-only, so the task could not be prepared.
    package static let nodeDiskFull: Self = Self(rawValue: "node-disk-full")
    /// The node killed the task, whose writable layer was using up the disk.
    package static let filledDisk: Self = Self(rawValue: "filled-disk")
    /// The node no longer meets the task's constraints or reservations, or has rejected a task that another can take.
    package static let nodeUnsuitable: Self = Self(rawValue: "node-unsuitable")
    package static let containerLost: Self = Self(rawValue: "container-lost")
    package static let preempted: Self = Self(rawValue: "preempted")
    /// The task's lease ended, so its node has killed it.
    package static let fenced: Self = Self(rawValue: "fenced")
    /// The task's node is out of reach and may still write to exclusive storage, so the task is not replaced.
    package static let awaitsFence: Self = Self(rawValue: "awaits-fence")
    /// The primary serves on, because `primary.hand-over` fails.
    package static let handOverFailed: Self = Self(rawValue: "hand-over-failed")
    package static let noSuchImage: Self = Self(rawValue: "no-such-image")
    /// The registry, containerd or the managers did not answer, so the image may well exist.
    package static let imageLookupFailed: Self = Self(rawValue: "image-lookup-failed")
    package static let registryLimit: Self = Self(RegistryRefusal.limit)
    package static let loginRefused: Self = Self(RegistryRefusal.loginRefused)
    package static let loginRequired: Self = Self(RegistryRefusal.loginRequired)
    package static let mountFailed: Self = Self(rawValue: "mount-failed")
    package static let portInUse: Self = Self(rawValue: "port-in-use")
    package static let commandFailed: Self = Self(rawValue: "command-failed")

    // MARK: Updates

    package static let canaryRunning: Self = Self(rawValue: "canary-running")
    package static let canaryAwaitsPromotion: Self = Self(rawValue: "canary-awaits-promotion")
    package static let canaryQuarantined: Self = Self(rawValue: "canary-quarantined")
    package static let taskFailed: Self = Self(rawValue: "task-failed")
    package static let missedDeadline: Self = Self(rawValue: "missed-deadline")
    /// No task of the new version starts until `release.command` has succeeded.
    package static let releaseCommandRunning: Self = Self(rawValue: "release-command-running")
    package static let releaseCommandFailed: Self = Self(rawValue: "release-command-failed")
    /// A rollback has completed, and its message names what started it.
    package static let rolledBack: Self = Self(rawValue: "rolled-back")

    // MARK: Verdicts

    package static let loopbackOnly: Self = Self(rawValue: "loopback-only")
    package static let wrongAddress: Self = Self(rawValue: "wrong-address")
    package static let wrongPort: Self = Self(rawValue: "wrong-port")
    package static let badRoute: Self = Self(rawValue: "bad-route")
    package static let edgeDown: Self = Self(rawValue: "edge-down")
    package static let restarting: Self = Self(rawValue: "restarting")
    package static let nodeSilent: Self = Self(rawValue: "node-silent")
    package static let noPrimary: Self = Self(rawValue: "no-primary")
    package static let noPartner: Self = Self(rawValue: "no-partner")
    package static let severalPrimaries: Self = Self(rawValue: "several-primaries")
    package static let primaryWarns: Self = Self(rawValue: "primary-warns")
    package static let updatePaused: Self = Self(rawValue: "update-paused")
}
