import Admission
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The containers, images and volumes of this node that one caller may see.
///
/// A caller that is limited to stacks sees the containers of their tasks, the images of those containers, and the
/// volumes with their label. It gets the same error for any other object as for one that does not exist.
struct LocalVisibility: Sendable {
    private let principal: Principal
    private let node: any ControlPlane

    init(_ principal: Principal, _ node: any ControlPlane) { (self.principal, self.node) = (principal, node) }

    /// The service decides a container's stack. The container's own stack label is client input, and often absent.
    func containers() async throws(SwarmError) -> [ContainerInfo] {
        let all = try await node.runtime.containers()
        guard principal.isLimited else { return all }
        let visible = Visibility(principal, await node.snapshot())
        let tasks = Set(await node.assignedTasks().filter { visible.includes($0) }.map(\.id))
        return all.filter { info in
            guard let request = info.request, request.standalone == nil else { return false }
            return info.labels[Label.serviceID].flatMap(visible.includesService)
                ?? info.labels[Label.taskID].map(tasks.contains) ?? false
        }
    }

    /// Finds a container by ID, name or ID prefix.
    func container(_ argument: String) async throws -> ContainerInfo {
        let info = try Self.find(argument, in: try await containers())
        // What the daemon looks up for itself is not the request's object.
        if principal != .daemon {
            RequestNotes.note("container", name: info.name, id: info.id, labels: info.labels, image: info.image)
        }
        return info
    }

    /// Throws if the container is under a quarantine that the caller cannot end. Stopping it would bring a
    /// replacement that is not cut off.
    func checkQuarantine(of info: ContainerInfo) async throws(SwarmError) {
        guard principal.isLimited, let id = info.labels[Label.taskID] else { return }
        let assigned = await node.assignedTasks().first { $0.id == id }
        let task = await node.snapshot().tasks[id] ?? assigned
        guard task?.status.state.isTerminal == false else { return }
        try task?.quarantine?.permit(principal, to: "change container \(info.name)")
    }

    private static func find(_ argument: String, in all: [ContainerInfo]) throws -> ContainerInfo {
        let name = argument.hasPrefix("/") ? String(argument.dropFirst()) : argument
        if let exact = all.first(where: { $0.id == name || $0.name == name }) { return exact }
        let matches = name.isEmpty ? [] : all.filter { $0.id.hasPrefix(name) }
        guard let only = matches.first, matches.count == 1 else {
            throw SwarmError(.notFound, "No such container: \(argument)")
        }
        return only
    }

    func exec(_ id: String) async throws(SwarmError) -> ExecInfo {
        let exec = try await node.runtime.inspectExec(id)
        guard principal.isLimited else { return exec }
        guard try await containers().contains(where: { $0.id == exec.containerID }) else {
            throw SwarmError(.notFound, "No such exec instance: \(id)")
        }
        return exec
    }

    func images() async throws(SwarmError) -> [ImageInfo] {
        let all = try await node.images.images()
        guard principal.isLimited else { return all }
        let used = Set(try await containers().map(\.imageID))
        return all.filter { used.contains($0.id) }
    }

    func image(_ reference: String) async throws(SwarmError) -> ImageInfo {
        guard principal.isLimited else { return try await node.images.image(reference) }
        let used = Set(try await containers().map(\.imageID))
        var found: ImageInfo?
        do { found = try await node.images.image(reference) } catch {
            if error.code == .unavailable || error.code == .deadlineExceeded { throw error }
        }
        guard let image = found, used.contains(image.id) else {
            throw SwarmError(.notFound, "No such image: \(reference)")
        }
        return image
    }

    /// Keeps a client from pinning its service to the digest of another stack's build.
    func checkLookup(ofImage reference: String) async throws(SwarmError) {
        guard let stacks = principal.stacks, ImageReference(reference)?.domain == ImageReference.defaultDomain,
            let labels = try? await node.images.image(reference).configuration.labels
        else { return }
        let store = await node.snapshot()
        for stack in stacks {
            let rule = ImageOwnership(stack: stack, in: store).rule(for: [reference])
            if (try? rule.check(reference, labels: labels, source: .localName)) != nil { return }
        }
        throw SwarmError(.notFound, "No such image: \(reference)")
    }

    func volumes() async throws(SwarmError) -> [VolumeInfo] {
        try await node.volumes.volumes().filter { principal.owns($0.labels) }
    }

    func volume(_ name: String) async throws(SwarmError) -> VolumeInfo {
        guard principal.isLimited else { return try await node.volumes.volume(name) }
        guard let volume = try await volumes().first(where: { $0.name == name }) else {
            throw SwarmError(.notFound, "get \(name): no such volume")
        }
        return volume
    }
}
