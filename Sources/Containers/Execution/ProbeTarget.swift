package import SwarmCore
package import SwarmModel

/// One of the checks of a readiness probe.
package enum ProbeCheck: Sendable, Equatable, CustomStringConvertible {
    case tcp(port: UInt16)
    case http(HTTPProbeTarget)
    /// Runs in the container with `/bin/sh -c`.
    case command(String)

    /// The last part of the option's key.
    package var kind: String {
        switch self {
        case .tcp: "tcp"
        case .http: "http"
        case .command: "cmd"
        }
    }

    var isCommand: Bool { if case .command = self { true } else { false } }

    /// Leaves out a path and a command: they may be long, and may contain a credential.
    package var description: String {
        switch self {
        case .tcp(let port): "tcp \(port)"
        case .http(let target): "http \(target.port)"
        case .command: "cmd"
        }
    }
}

/// What a task is probed for. A hand-over is run like a probe, since it is repeated and its failures are reported.
package enum ProbePurpose: String, Sendable, CaseIterable {
    case readiness = ""
    case primary = "/primary"
    case handOver = "/hand-over"

    package func probeID(of task: ObjectID) -> ObjectID { task + rawValue }
    package func task(ofProbe id: ObjectID) -> ObjectID { String(id.dropLast(rawValue.count)) }
}

/// The `ready.*` or `primary.*` options of a service.
package struct ProbeSettings: Sendable, Equatable {
    static let handOverTimeout: Duration = .seconds(60)
    /// A hand-over that has succeeded gets this long to take effect.
    static let handOverPause: Duration = .seconds(10)

    package let purpose: ProbePurpose
    /// All of them must pass. The cheapest comes first.
    package let checks: [ProbeCheck]
    package let interval: Duration
    /// For each check.
    package let timeout: Duration
    /// The number of failures in a row after which a ready target is not ready.
    package let failures: Int

    /// Fails if the options have no probe.
    package init?(_ options: ServiceOptions, for purpose: ProbePurpose = .readiness) {
        let all: [ProbeCheck?] =
            switch purpose {
            case .readiness:
                [
                    options.readyTCP.map { .tcp(port: $0) }, options.readyHTTP.map { .http($0) },
                    options.readyCommand.map { .command($0) },
                ]
            case .primary: [options.primaryHTTP.map { .http($0) }, options.primaryCommand.map { .command($0) }]
            case .handOver: [options.primaryHandOver.map { .command($0) }]
            }
        checks = all.compactMap(\.self)
        guard !checks.isEmpty else { return nil }
        self.purpose = purpose
        switch purpose {
        case .readiness: interval = options.readyInterval
        case .primary: interval = options.primaryInterval ?? .milliseconds(options.primaryCommand == nil ? 500 : 1000)
        case .handOver: interval = .seconds(1)
        }
        (timeout, failures) =
            purpose == .handOver ? (Self.handOverTimeout, 1) : (options.readyTimeout, options.readyFailures)
    }
}

/// A task or an outside address that this node probes.
package struct ProbeTarget: Sendable, Equatable {
    package enum Location: Sendable, Equatable {
        /// `namespace` is the path of the container's network namespace, or nil for the host's network.
        case container(id: String, namespace: String?, addresses: [String])
        case external(IPv4Address)
    }

    /// `web.1`, for the log.
    package var name: String
    package var serviceID: ObjectID
    package var stack: String?
    package var location: Location
    package var settings: ProbeSettings

    var isExternal: Bool { if case .external = location { true } else { false } }
    var containerID: String? { if case .container(let id, _, _) = location { id } else { nil } }

    package init(name: String, serviceID: ObjectID, stack: String? = nil, location: Location, settings: ProbeSettings) {
        self.stack = stack
        (self.name, self.serviceID, self.location, self.settings) = (name, serviceID, location, settings)
    }
}

package enum Readiness: Sendable, Equatable {
    /// The probe has yet to pass for the first time.
    case starting
    case ready
    case notReady
}

/// A change of the targets that a node probes. `id` identifies the task or the outside endpoint.
package enum ProbeChange: Sendable, Equatable {
    /// Adds a target that is in the given state, or changes a known one, which keeps its own state.
    case set(id: ObjectID, ProbeTarget, Readiness)
    case remove(id: ObjectID)
}
