/// What a CDI device changes in a container.
package struct ContainerEdits: Sendable, Equatable {
    package struct DeviceNode: Sendable, Equatable {
        package var path: String
        package var hostPath: String
        /// Nil if the file leaves the type and the numbers to the node at `hostPath`.
        package var number: Number?
        package var fileMode: UInt32?
        /// Some of `r`, `w` and `m`, or none of them.
        package var access: String
        package var uid: UInt32?
        package var gid: UInt32?
    }

    package struct Number: Sendable, Equatable {
        /// `b`, `c`, or `p` for a named pipe.
        package var type: String
        package var major: Int64
        package var minor: Int64
    }

    package struct Mount: Sendable, Equatable {
        package var hostPath: String
        package var containerPath: String
        package var type: String?
        package var options: [String]
    }

    package struct Hook: Sendable, Equatable {
        /// The OCI runtime's name for the moment at which it runs.
        package var stage: String
        package var path: String
        package var arguments: [String]
        package var environment: [String]
        package var timeoutSeconds: UInt32?
    }

    package var environment: [String] = []
    package var nodes: [DeviceNode] = []
    package var mounts: [Mount] = []
    package var hooks: [Hook] = []
    package var groups: [UInt32] = []
    /// The keys of edits that cannot be applied. No container gets a device that has one.
    var unsupported: [String] = []

    package init() {}

    /// Aliases repeat their device's edits, and a hook must not run twice.
    mutating func append(_ other: ContainerEdits) {
        environment += other.environment
        nodes += other.nodes
        mounts += other.mounts
        hooks += other.hooks.filter { !hooks.contains($0) }
        groups += other.groups
        unsupported += other.unsupported
    }
}
