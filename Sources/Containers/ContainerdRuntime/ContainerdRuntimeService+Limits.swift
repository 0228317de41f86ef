import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
package import Ports
package import SwarmCore
import SwiftProtobuf

/// `docker update`: other limits for a container that is there, whether it runs or not.
extension ContainerdRuntimeService {
    private static let turnPause = Duration.milliseconds(20)

    package func changeLimits(
        _ containerID: String, _ asked: LimitChange
    ) async throws(SwarmError) -> [String] {
        try await toTheEnd { () throws(SwarmError) in try await self.change(containerID, asked) }
    }

    private func change(_ containerID: String, _ asked: LimitChange) async throws(SwarmError) -> [String] {
        try RequestCheck.checkProcessors(asked.nanoCPUs, processors: sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        try ControlGroupSupport.checkPlaces(processors: asked.processors ?? "", memoryNodes: asked.memoryNodes ?? "")
        let (change, warnings) = try ControlGroupSupport.current.supported(asked)
        while table[containerID].operations.isChangingLimits { try await Self.awaitTurn() }
        let before = try table.record(of: containerID).request
        table[containerID].operations.isChangingLimits = true
        defer { table[containerID].operations.isChangingLimits = false }
        do throws(SwarmError) {
            let after = try ControlGroupSupport.current.supported(before.changed(by: change))
            do throws(SwarmError) {
                try await keepLimits(of: after)
                try await limitTask(of: after)
            } catch {
                // What the kernel refuses, such as less memory than is in use, or a full disk does not take, is not to
                // come with the next start.
                try? await keepLimits(of: before)
                throw error
            }
        } catch {
            throw SwarmError(
                error.code, "Cannot update container \(containerID): \(error.message)", cause: error.cause)
        }
        return warnings
    }

    /// The machine may have booted without a controller that it had when the container was created.
    func discardUnsupportedLimits(of record: ContainerRecord) async throws(SwarmError) {
        let request = ControlGroupSupport.current.supported(record.request)
        // The stored specification may have the default limit on processes, which no record shows.
        guard request != record.request || ControlGroupSupport.current.missing.contains(.pids),
            !table[record.id].operations.isChangingLimits
        else { return }
        try await keepLimits(of: request)
    }

    static func awaitTurn() async throws(SwarmError) {
        do {
            try await Task.sleep(for: turnPause)
        } catch {
            throw SwarmError(.unavailable, "the container was not waited for")
        }
    }

    /// In containerd's record, from which every start makes the process, and in ours.
    private func keepLimits(of request: ContainerRequest) async throws(SwarmError) {
        try await changeSpecification(of: request.id) {
            $0.linux.resources = OCISpecification.Resources(
                of: request, devices: $0.linux.resources.devices, limitsSwap: ControlGroupSupport.current.countsSwap)
        }
        try changeRecord(of: request.id) { $0.takeLimits(of: request) }
    }

    func storedSpecification(of id: String) async throws(SwarmError) -> OCISpecification {
        let found = try await containerd("Containers.Get") {
            try await client.containers.get(.with { $0.id = id }, options: ContainerdClient.quick).container
        }
        guard let decoded = try? JSONDecoder().decode(OCISpecification.self, from: found.spec.value) else {
            throw SwarmError(.internal, "failed to read containerd's record of container \(id)")
        }
        return decoded
    }

    /// Changes containerd's record, and returns its new content.
    @discardableResult
    func changeSpecification(
        of id: String, _ change: (inout OCISpecification) throws(SwarmError) -> Void
    ) async throws(SwarmError) -> OCISpecification {
        // Two changes at once would lose one of them.
        while !changingSpecifications.insert(id).inserted { try await Self.awaitTurn() }
        defer { changingSpecifications.remove(id) }
        var specification = try await storedSpecification(of: id)
        try change(&specification)
        let bytes = try ImageService.encode(specification)
        try await containerd("Containers.Update") {
            _ = try await client.containers.update(
                .with {
                    $0.container.id = id
                    $0.container.spec.typeURL = "types.containerd.io/opencontainers/runtime-spec/1/Spec"
                    $0.container.spec.value = Data(bytes)
                    $0.updateMask.paths = ["spec"]
                }, options: ContainerdClient.quick)
        }
        return specification
    }

    /// In the control groups of the process, if there is one.
    private func limitTask(of request: ContainerRequest) async throws(SwarmError) {
        let id = request.id
        // A start that is under way may have read the limits of before.
        while table[id].isStarting { try await Self.awaitTurn() }
        guard table[id].record != nil, table[id].state != .exited, !table[id].isAtRest else { return }
        let bytes = try ImageService.encode(
            OCISpecification.Resources(of: request, devices: [], limitsSwap: ControlGroupSupport.current.countsSwap))
        do throws(SwarmError) {
            try await containerd("Tasks.Update") {
                _ = try await client.tasks.update(
                    .with {
                        $0.containerID = id
                        $0.resources.typeURL = "types.containerd.io/opencontainers/runtime-spec/1/LinuxResources"
                        $0.resources.value = Data(bytes)
                    }, options: ContainerdClient.slow)
            }
        } catch {
            // It has ended meanwhile: there is nothing to limit.
            guard error.code != .notFound, table[id].record != nil, table[id].state != .exited else { return }
            throw error
        }
    }
}
