package import SwarmCore

/// A set of rights. From viewer to admin, each role includes the rights of the roles before it.
package enum Role: String, Sendable, Codable, CaseIterable, Comparable {
    /// Lists and inspects objects.
    case viewer
    /// Changes services, networks, secrets and configs, and reads logs.
    case deployer
    /// Manages nodes, images, volumes and running containers.
    case `operator`
    /// Manages the swarm and its credentials, and creates standalone containers.
    case admin
    /// Sends alerts to jobs, as a deployer also can, and has no other right.
    case alerter

    package static func < (left: Role, right: Role) -> Bool { left.rank < right.rank }

    private var rank: Int {
        switch self {
        case .alerter: -1
        case .viewer: 0
        case .deployer: 1
        case .operator: 2
        case .admin: 3
        }
    }
}

/// The authenticated caller of a request.
///
/// Managers forward it to the leader, so the names of its properties, cases and labels are part of the peer protocol.
package struct Principal: Sendable, Hashable, Codable, CustomStringConvertible {
    package enum Identity: Sendable, Hashable, Codable {
        /// A process on a Unix socket, as the kernel reported it.
        case unix(uid: UInt32, gid: UInt32, pid: Int32)
        /// A TLS client, by the common name of its verified certificate.
        case certificate(name: String, address: String)
        /// A client of `--insecure-tcp`.
        case tcp(address: String)
        /// A daemon that acts for itself, or that is too old to name its caller.
        case daemon
    }

    /// What gave the caller its role, if not the connection alone.
    package enum Credential: Sendable, Hashable, Codable {
        /// A bearer token, by its public ID and its name.
        case token(id: String, name: String)
        /// The API socket of a service that has a role.
        case service(name: String)
    }

    /// Where the request came from.
    package var identity: Identity
    package var role: Role
    package var credential: Credential?
    /// The stacks that the caller is limited to, sorted; nil if it has no such limit.
    package var stacks: [String]?
    /// The image that the receiving manager verified for this request. Only the daemon sets it.
    package var imageApproval: ImageApproval?
    /// The `ZoneRules` of a job's `cron.timezone`, as the receiving manager read them. Only the daemon sets it.
    package var timeZone: PackedValue?
    /// The W3C `traceparent` of the span that waits for this request, if it is traced. Only the daemon sets it.
    package var traceParent: String?
    /// The protections that a stack file sets with this request. Only the daemon sets it.
    package var protectionSources: ProtectionSources?

    package init(_ identity: Identity, role: Role, credential: Credential? = nil, stacks: [String]? = nil) {
        (self.identity, self.role) = (identity, role)
        (self.credential, self.stacks) = (credential, stacks?.sorted())
    }

    /// Whether the caller's rights extend to an object of this stack. Nil stands for an object outside any stack.
    package func covers(stack: String?) -> Bool {
        guard let stacks else { return true }
        return stack.map(stacks.contains) ?? false
    }

    /// Whose share of a pool the caller's requests use. Further tokens do not add to it.
    package var poolOwner: PoolOwner {
        if let stacks { return .stacks(stacks) }
        return role == .admin ? .admin : .group("the role \(role.rawValue)")
    }

    package static let daemon = Principal(.daemon, role: .admin)

    package var description: String {
        switch credential {
        case .token(_, let name): "token \(name)"
        case .service(let name): "service \(name)"
        case nil: origin
        }
    }

    /// The caller as histories name it, without the parts that differ from request to request. Nil for a daemon.
    package var author: String? {
        guard credential == nil else { return description }
        return switch identity {
        case .unix(let uid, _, _): "user \(uid)"
        case .certificate(let name, _): "certificate \(name)"
        case .tcp: "anonymous"
        case .daemon: nil
        }
    }

    /// The identity in words.
    package var origin: String {
        switch identity {
        case .unix(let uid, _, let pid): "user \(uid) (process \(pid))"
        case .certificate(let name, let address): "certificate \(name.debugDescription) at \(address)"
        case .tcp(let address): "the client at \(address)"
        case .daemon: "swarmd"
        }
    }
}
