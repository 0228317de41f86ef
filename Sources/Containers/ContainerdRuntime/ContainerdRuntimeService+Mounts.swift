import FoundationEssentials
import Glibc
import HostSystem
import Ports
import SwarmCore
import SwarmModel

/// A mount for runc, and how it is described to users.
struct ResolvedMount: Sendable {
    var specification: OCISpecification.Mount
    /// nil for what swarmd adds by itself.
    var description: ContainerMount?
}

/// What a container's mounts get their first content and their owner from.
struct MountContents: Sendable {
    /// The image's layers, topmost first.
    var lower: [String]
    /// By their path in the container.
    var archives: [String: TaskArchive]
    var user: TreeWriter.Owner
}

/// What a task's `--mount` options, its image's volumes and its secrets become.
extension ContainerdRuntimeService {
    /// Returns nil unless the mount is a volume without a name.
    static func anonymousVolumeName(for mount: Mount, of containerID: String) -> String? {
        guard mount.type ?? "volume" == "volume", (mount.source ?? "").isEmpty else { return nil }
        return String(ContentWriter.digest(of: Array("\(containerID) \(mount.mountPoint)".utf8)).dropFirst(7))
    }

    /// Resolves the mounts that ``MountPlan`` has planned, and adds the secrets and configs.
    ///
    /// `claimed` has the names of the unnamed volumes that the task's slot has, by path.
    func taskMounts(
        _ planned: [Mount], claimed: [String: String], of request: ContainerRequest, imageID: String,
        contents: MountContents
    ) async throws(SwarmError) -> [ResolvedMount] {
        var mounts: [ResolvedMount] = []
        for mount in planned {
            let target = mount.mountPoint
            switch mount.type ?? "volume" {
            case "bind":
                let bind = try bindMount(mount, target, grant: request.taskHost?.apiGrant)
                mounts += [bind] + socketMount(inside: bind, planned: planned)
                let taken = planned.map(\.mountPoint) + mounts.map(\.specification.destination)
                mounts += Self.mountAtOwnPath(bind, unlessNear: taken)
            case "tmpfs": mounts.append(Self.temporaryMount(mount, target))
            case "volume":
                let anonymous = Self.anonymousVolumeName(for: mount, of: request.id)
                let name = claimed[target] ?? anonymous ?? mount.source ?? ""
                let owner = anonymous == nil ? nil : SlotLabels(request, imageID: imageID, stack: request.stack)
                mounts.append(try await volumeMount(name, unnamedOf: owner, mount, request, contents))
            case let type:
                throw SwarmError(
                    .invalidArgument, "invalid mount config for type \"\(type)\": not supported here")
            }
        }
        if request.hasIdentity { mounts.append(identityDirectory(of: request.id).mount) }
        let mounted = Set(planned.map(\.mountPoint))
        for (path, archive) in contents.archives.sorted(by: { $0.key < $1.key }) where !mounted.contains(path) {
            mounts.append(ResolvedMount(specification: archive.mount(at: path)))
        }
        for (index, file) in request.files.enumerated() where !file.isArchive {
            let source = secretDirectory(of: request.id) + "/\(index)"
            mounts.append(
                ResolvedMount(
                    specification: .init(
                        destination: ContainerPath.normalized(file.path), type: "bind", source: source,
                        options: ["rbind", "rprivate", "ro"])))
        }
        guard let shared = SharedNetworkFiles(request) else { return mounts }
        let lent: [OCISpecification.Mount] = try await storedSpecification(of: shared.owner).mounts
        return mounts + shared.mounts(from: lent, in: directory(of: shared.owner), beside: mounts)
    }

    private func bindMount(_ mount: Mount, _ target: String, grant: APIGrant?) throws(SwarmError) -> ResolvedMount {
        let asked = mount.source ?? ""
        var replacement = configuration.dockerPaths?.replacement(for: asked, exists: FileManager.default.fileExists)
        if let grant {
            replacement = try configuration.limitedSocket(replacing: replacement ?? asked, for: grant) ?? replacement
        }
        let source = replacement ?? asked
        let access = try ReadOnlyMount.options(for: mount)
        if !FileManager.default.fileExists(atPath: source) {
            guard mount.bindOptions?.createMountpoint == true else {
                throw SwarmError(
                    .invalidArgument,
                    "invalid mount config for type \"bind\": bind source path does not exist: \(source)")
            }
            try Directory.make(source)
        }
        let propagation = mount.bindOptions?.propagation.flatMap { $0.isEmpty ? nil : $0 } ?? "rprivate"
        let recursion = mount.bindOptions?.nonRecursive == true ? "bind" : "rbind"
        var description = ContainerMount(
            type: "bind", source: asked, destination: target, isWritable: access.isEmpty, propagation: propagation)
        description.part = replacement.flatMap(Posix.realPath)
        return ResolvedMount(
            specification: .init(
                destination: target, type: "bind", source: source,
                options: [recursion, propagation] + access),
            description: description)
    }

    /// Our API socket over Docker's, in a bind of `/run`. If the host has none yet, ``SocketMountRepair`` adds it.
    private func socketMount(inside bind: ResolvedMount, planned: [Mount]) -> [ResolvedMount] {
        guard let socket = configuration.dockerPaths?.socket, let mount = bind.description,
            let target = DockerPaths.socketTarget(
                source: mount.source, target: mount.destination, propagation: mount.propagation),
            !planned.contains(where: { $0.mountPoint == target }),
            FileManager.default.fileExists(atPath: DockerPaths.hostSocket)
        else { return [] }
        let options = ["bind", "rprivate"] + (mount.isWritable ? [] : ["ro"])
        let specification = OCISpecification.Mount(destination: target, type: "bind", source: socket, options: options)
        return [ResolvedMount(specification: specification)]
    }

    /// A second mount of one of Docker's directories, at the path that ours has on the host.
    private static func mountAtOwnPath(_ bind: ResolvedMount, unlessNear taken: [String]) -> [ResolvedMount] {
        guard let mount = bind.description, DockerPaths.isShownTwice(source: mount.source, target: mount.destination)
        else { return [] }
        var copy = bind.specification
        let path = ContainerPath.normalized(copy.source ?? "")
        copy.destination = path
        let isTaken = taken.contains { ($0 + "/").hasPrefix(path + "/") || path.hasPrefix($0 + "/") }
        return isTaken ? [] : [ResolvedMount(specification: copy)]
    }

    private static func temporaryMount(_ mount: Mount, _ target: String) -> ResolvedMount {
        var options = ["noexec", "nosuid", "nodev", "rprivate"]
        if let size = mount.tmpfsOptions?.sizeBytes, size > 0 { options.append("size=\(size)") }
        if let mode = mount.tmpfsOptions?.mode, mode > 0 { options.append("mode=\(String(mode, radix: 8))") }
        for option in mount.tmpfsOptions?.options ?? [] {
            if option == ["exec"] { options.removeAll { $0 == "noexec" } }
            options.append(option.joined(separator: "="))
        }
        if mount.readOnly == true { options.append("ro") }
        return ResolvedMount(
            specification: .init(destination: target, type: "tmpfs", source: "tmpfs", options: options),
            description: ContainerMount(
                type: "tmpfs", source: "", destination: target, isWritable: mount.readOnly != true))
    }
}
