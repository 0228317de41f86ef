package import ContainerdAPI
package import GRPCCore
import GRPCProtobuf
package import SwarmCore
import SwiftProtobuf

/// Calls to a containerd, in one of its namespaces.
package final class ContainerdClient: Sendable {
    package typealias Transport = ContainerdTransport

    package let namespace: String
    let socket: String
    /// Shared with the clients that ``another(namespace:)`` makes.
    let gate: CallGate
    private let client: GRPCClient<Transport>

    /// - Parameter socket: path of containerd's unix socket; the connection is made when first used and again
    ///   whenever it is lost.
    package convenience init(socket: String, namespace: String = "swarm") throws(SwarmError) {
        try self.init(socket: socket, namespace: namespace, gate: CallGate())
    }

    private init(socket: String, namespace: String, gate: CallGate) throws(SwarmError) {
        (self.namespace, self.socket, self.gate) = (namespace, socket, gate)
        do {
            client = GRPCClient(
                transport: try Transport(socket: socket, gate: gate),
                interceptors: [NamespaceInterceptor(namespace: namespace)])
        } catch {
            throw SwarmError(.unavailable, "cannot use containerd at \(socket)", cause: "\(error)")
        }
        // Ends at shutdown, and fails only if the shutdown came first.
        Task { [client] in try? await client.runConnections() }
    }

    deinit { shutdown() }

    /// Begins no more calls. Those that have reached containerd go on.
    package func shutdown() { client.beginGracefulShutdown() }

    /// A client with a connection of its own, which ends with it: for a stream that cannot be begun again.
    package func another(namespace: String? = nil) throws(SwarmError) -> ContainerdClient {
        try ContainerdClient(socket: socket, namespace: namespace ?? self.namespace, gate: gate)
    }

    package var version: Containerd_Services_Version_V1_Version.Client<Transport> { .init(wrapping: client) }
    package var content: Containerd_Services_Content_V1_Content.Client<Transport> { .init(wrapping: client) }
    package var images: Containerd_Services_Images_V1_Images.Client<Transport> { .init(wrapping: client) }
    package var snapshots: Containerd_Services_Snapshots_V1_Snapshots.Client<Transport> {
        .init(wrapping: client)
    }
    package var diff: Containerd_Services_Diff_V1_Diff.Client<Transport> { .init(wrapping: client) }
    package var leases: Containerd_Services_Leases_V1_Leases.Client<Transport> { .init(wrapping: client) }
    package var containers: Containerd_Services_Containers_V1_Containers.Client<Transport> {
        .init(wrapping: client)
    }
    package var tasks: Containerd_Services_Tasks_V1_Tasks.Client<Transport> { .init(wrapping: client) }
    package var events: Containerd_Services_Events_V1_Events.Client<Transport> { .init(wrapping: client) }

    package func pause(_ containerID: String) async throws { try await ofTask("Pause", containerID) }
    package func resume(_ containerID: String) async throws { try await ofTask("Resume", containerID) }

    /// Calls whose request is a container's id alone, in field 1 like that of `Tasks.Delete`.
    private func ofTask(_ method: String, _ containerID: String) async throws {
        try await client.unary(
            request: ClientRequest(
                message: Containerd_Services_Tasks_V1_DeleteTaskRequest.with { $0.containerID = containerID }),
            descriptor: MethodDescriptor(fullyQualifiedService: "containerd.services.tasks.v1.Tasks", method: method),
            serializer: ProtobufSerializer<Containerd_Services_Tasks_V1_DeleteTaskRequest>(),
            deserializer: ProtobufDeserializer<Google_Protobuf_Empty>(), options: Self.slow
        ) { response in _ = try response.message }
    }

    /// Options of a call that must not wait longer than `timeout`.
    package static func within(_ timeout: Duration) -> CallOptions {
        var options = CallOptions.defaults
        options.timeout = timeout
        options.waitForReady = true
        return options
    }

    /// The bounds of ordinary calls, and of those that start or stop processes.
    package static let quick = within(.seconds(10))
    package static let slow = within(.seconds(60))
}

/// Names the containerd namespace on every call.
private struct NamespaceInterceptor: ClientInterceptor {
    let namespace: String

    func intercept<Input: Sendable, Output: Sendable>(
        request: StreamingClientRequest<Input>, context: ClientContext,
        next: (StreamingClientRequest<Input>, ClientContext) async throws -> StreamingClientResponse<Output>
    ) async throws -> StreamingClientResponse<Output> {
        var request = request
        request.metadata.addString(namespace, forKey: "containerd-namespace")
        return try await next(request, context)
    }
}

/// How often a call is made whose answers get lost, and the pauses between.
private let callsMax = 8
private let firstPause = Duration.milliseconds(10)

/// Runs one containerd call and turns its failure into ours, with the call's name.
///
/// When containerd dies in the middle of a call, what was asked for is done or not done. So a call whose answer was
/// lost is made again, and when that one fails, `lost` looks up what the first one did.
nonisolated(nonsending) func containerd<Value>(
    _ call: String, isRepeatable: Bool = true, lost: (nonisolated(nonsending) () async throws -> Value)? = nil,
    _ body: nonisolated(nonsending) () async throws -> Value
) async throws(SwarmError) -> Value {
    do {
        var wasLost = false
        for attempt in 1..<(isRepeatable ? callsMax : 1) {
            do {
                return try await body()
            } catch let error as RPCError {
                if error.isLostAnswer && !Task.isCancelled {
                    wasLost = true
                    try await Task.sleep(for: firstPause * (1 << attempt))
                    continue
                }
                guard wasLost, lost != nil else { throw error }
            }
            if let lost { return try await lost() }
        }
        return try await body()
    } catch let error as SwarmError {
        throw error
    } catch let error as RPCError {
        throw SwarmError(error, in: call)
    } catch is CancellationError {
        throw SwarmError(.unavailable, "containerd \(call) was cancelled")
    } catch {
        throw SwarmError(.unknown, "containerd \(call) failed", cause: "\(error)", underlying: error)
    }
}

/// A call that makes or removes one thing by name: found made, or found gone, it has been done.
nonisolated(nonsending) func containerdOnce(
    _ call: String, _ body: nonisolated(nonsending) () async throws -> Void
) async throws(SwarmError) {
    var wasLost = false
    try await containerd(call) {
        do {
            try await body()
        } catch let error as RPCError {
            wasLost = wasLost || error.isLostAnswer
            let isDone = error.swarmCode == .conflict || error.swarmCode == .notFound
            guard wasLost, isDone else { throw error }
        }
    }
}

extension ContainerdClient {
    /// A writable snapshot for layers to be applied to or a container to run on.
    func prepareSnapshot(
        _ request: Containerd_Services_Snapshots_V1_PrepareSnapshotRequest, metadata: Metadata = [:]
    ) async throws(SwarmError) -> [Containerd_Types_Mount] {
        try await containerd(
            "Snapshots.Prepare",
            lost: {
                try await self.snapshots.mounts(
                    .with { ($0.snapshotter, $0.key) = (request.snapshotter, request.key) }, metadata: metadata,
                    options: Self.quick
                ).mounts
            }
        ) {
            try await self.snapshots.prepare(request, metadata: metadata, options: Self.quick).mounts
        }
    }

    /// Starts a created container or exec.
    /// - Returns: its process id.
    func startProcess(_ containerID: String, execID: String = "") async throws(SwarmError) -> Int {
        @Sendable func lookUp() async throws -> UInt32 {
            let found = try await tasks.get(
                .with { ($0.containerID, $0.execID) = (containerID, execID) }, options: Self.quick
            ).process
            guard found.status != .created, found.status != .unknown else {
                throw SwarmError(.unavailable, "failed to start the process: containerd did not respond")
            }
            return found.pid
        }
        var wasSent = false
        let pid = try await containerd("Tasks.Start", lost: { try await lookUp() }) {
            // A second start of an exec whose first one failed crashes the shim, which ends the container.
            if exchange(&wasSent, with: true), !execID.isEmpty { return try await lookUp() }
            return try await self.tasks.start(
                .with { ($0.containerID, $0.execID) = (containerID, execID) }, options: Self.slow
            ).pid
        }
        return Int(pid)
    }
}
