package import SwarmCore

/// What one verification does: it restores a snapshot apart from the volume, and starts a service's image on it.
package struct VolumeVerification: Sendable, Equatable, Codable {
    package static let timeouts: ClosedRange<Duration> = .seconds(1) ... .seconds(24 * 3600)
    /// Where the container finds a snapshot that holds a command's output.
    package static let dumpDirectory: String = "/backup"

    /// What the restored data has to pass. The first one that the service has applies.
    package enum Check: String, Sendable, Codable {
        case command, health, readiness
        /// The process only has to keep running.
        case start

        package var text: String {
            switch self {
            case .command: "the command passed"
            case .health: "the health check passed"
            case .readiness: "the readiness probe passed"
            case .start: "the image kept running, and nothing more was checked"
            }
        }
    }

    package var service: ObjectID
    package var slot: Int
    package var command: String?
    package var timeoutNanoseconds: Int64

    package init(of service: Service, slot: Int) {
        (self.service, self.slot, command) = (service.id, slot, service.spec.options.backupVerifyCommand)
        timeoutNanoseconds = service.spec.options.backupVerifyTimeout.wholeNanoseconds
    }
}

/// One attempt to verify a volume's snapshot.
package struct VerificationResult: Sendable, Equatable, Codable {
    package var time: Timestamp
    package var target: String
    package var snapshot: String
    /// Nil if it failed.
    package var check: VolumeVerification.Check?
    /// May quote the container's output.
    package var error: String?
    package var errorWithoutOutput: String?

    package init(time: Timestamp, target: String, snapshot: String) {
        (self.time, self.target, self.snapshot) = (time, target, String(snapshot.prefix(8)))
    }

    package func error(withOutput: Bool) -> String? { withOutput ? error : errorWithoutOutput }
}

/// What a node needs to start a service's image without a task.
package struct VerificationSubject: Sendable, Equatable, Codable {
    /// It is not stored.
    package var task: SwarmTask
    package var secrets: [Secret]
    package var configs: [Config]

    package init(task: SwarmTask, secrets: [Secret], configs: [Config]) {
        (self.task, self.secrets, self.configs) = (task, secrets, configs)
    }
}
