import Execution
import FoundationEssentials
import Glibc
import Logging
import Ports
package import SwarmCore
import SwarmModel

/// The volumes that belong to a task's slot, and so outlive its container.
extension ContainerdRuntimeService {
    /// Returns the names of the claimed volumes that the container gets, by path.
    func claimedVolumes(of request: ContainerRequest, among planned: [Mount], imageID: String) async throws(SwarmError)
        -> [String: String]
    {
        var names: [String: String] = [:]
        for mount in planned where Self.anonymousVolumeName(for: mount, of: request.id) != nil {
            let driver: Driver? = mount.volumeOptions?.driverConfig
            guard let claimed = request.slotVolumes[mount.mountPoint], ["", "local"].contains(driver?.name ?? ""),
                driver?.options?.isEmpty != false
            else { continue }
            let refill = VolumeRefill(volumes: localVolumes, imageID: imageID, mounts: request.spec.mounts ?? [])
            if try await BlockingWork.run({ refill.replaces(claimed.name, at: mount.mountPoint) }) { continue }
            if let refusal = claimed.refusal { throw refusal }
            names[mount.mountPoint] = claimed.name
        }
        return names
    }

    /// Removes the unnamed volumes of a container that goes, but for those that may hold a slot's data.
    func leaveVolumes(of record: ContainerRecord) {
        let copies: VolumeCopies = volumeCopies
        var unwanted: [String] = []
        for name in record.anonymousVolumes where !copies.hasMarker(name) {
            guard let kind = record.keptKind(of: name), !copies.isEmpty(name) else {
                unwanted.append(name)
                continue
            }
            do throws(SwarmError) { try copies.left.add(name, as: kind) } catch {
                logger.warning(
                    "failed to note a removed task's volume; it stays in the list of volumes",
                    metadata: ["volume": "\(name)", "error": "\(error)"])
            }
            leftVolumeNews.continuation.yield()
        }
        removeVolumes(unwanted, of: record.id)
    }

    /// Makes the plain volume `old` the volume `new`, unless the node has that. Running containers keep their files.
    ///
    /// The directory gets its name last, so the call can be repeated after a crash.
    package func renameVolume(_ old: String, to new: String) throws(SwarmError) {
        guard volumeCopies.canRename(old, to: new) else { return }
        let users: [String] = volumeUsers(old)
        guard !users.contains(where: { table[$0].isCreating }) else {
            throw SwarmError(.unavailable, "cannot rename volume \(old) while a container is being created with it")
        }
        let path: String = volumeCopies.dataPath(of: new)
        for id in users { try changeRecord(of: id) { $0.renameVolume(old, to: new, at: path) } }
        try volumeCopies.rename(old, to: new)
        for id in users {
            guard let findings = table[id].record?.mountHistory?.reported, !findings.isEmpty else { continue }
            broadcast(.mounts(containerID: id, findings))
        }
    }

    /// Gives a standalone container's next run the volumes that its record names.
    func followRenamedVolumes(of record: ContainerRecord) async throws(SwarmError) {
        guard record.hasRenamedVolume == true else { return }
        try await changeSpecification(of: record.id) { specification in
            for mount in record.mounts ?? [] where mount.type == "volume" {
                guard let index = specification.mounts.firstIndex(where: { $0.destination == mount.destination })
                else { continue }
                specification.mounts[index].source = mount.part ?? mount.source
            }
        }
    }
}

extension ContainerRecord {
    mutating func renameVolume(_ old: String, to new: String, at path: String) {
        hasRenamedVolume = true
        mounts = mounts?.map { mount in
            guard mount.type == "volume", mount.name == old else { return mount }
            var renamed: ContainerMount = mount
            renamed.name = new
            renamed.source = path
            // A subpath is resolved, so only its end is sure to match.
            renamed.part = mount.part?.replacing("/\(old)/_data", with: "/\(new)/_data", maxReplacements: 1)
            return renamed
        }
        for (index, finding) in (mountHistory?.findings ?? []).enumerated() where finding.source == old {
            mountHistory?.findings[index].source = new
        }
    }
}
