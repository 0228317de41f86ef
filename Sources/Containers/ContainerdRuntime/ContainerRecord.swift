import FoundationEssentials
import Glibc
import HostSystem
import Ports
import SwarmCore
import SwarmModel

/// What must be known of a container after a restart of swarmd; one file in the container's directory.
struct ContainerRecord: Codable, Sendable {
    var id: String
    var name: String
    var image: String
    var imageID: String
    var labels: [String: String]
    var arguments: [String]
    var environment: [String]
    var stopSignal: String
    var createdAt: Timestamp
    var startedAt: Timestamp?
    var finishedAt: Timestamp?
    var exitCode: Int?
    var oomKilled = false
    var spec: ContainerSpec
    var anonymousVolumes: [String] = []
    /// The process as runc was given it; what further processes in the container start from.
    var process: OCISpecification.Process?
    /// Set if a standalone container has CDI devices, which each start applies again.
    var deviceBaseline: OCISpecification.Baseline?
    /// The task's health check with what it inherits from the image; nil when there is none.
    var healthcheck: HealthConfig?
    var healthProbe: HealthProbe?
    /// As ``ContainerRequest/expectedPorts``.
    var expectedPorts: [TaskPort]?
    /// What the last check that changed anything found.
    var isHealthy: Bool?
    var logDriver: String?
    var logOptions: [String: String]?
    var limits: ResourceLimit?
    var reservations: Resources?
    /// The network namespace's path; empty for the host's, nil for one of its own.
    var networkNamespace: String?
    /// Where volumes and binds come from on this node.
    var mounts: [ContainerMount]?
    /// Nil for a task's container.
    var standalone: StandaloneContainer?
    /// As ``ContainerRequest/taskHost``.
    var taskHost: HostSettings?
    /// As ``ContainerRequest/stack``. Nil in older records.
    var stack: String?
    /// As ``ContainerRequest/serviceName`` and ``ContainerRequest/nodeName``. Nil in older records.
    var serviceName: String?
    var nodeName: String?
    /// Where its image has processes begin. Nil in older records.
    var imageDirectory: String?
    /// `80/tcp`: what its image exposes. Nil in older records.
    var imagePorts: [String]?
    /// The name of its runtime; nil is runc.
    var runtime: String?
    /// The names of ``ContainerRequest/slotVolumes``. Unlike ``anonymousVolumes``, they never go with it.
    var slotVolumes: [String: String]?
    /// As ``ContainerRequest/isJob``. Nil in older records.
    var isJob: Bool?
    /// Nil unless it is a task's container with a mount that may hold data.
    var mountHistory: MountHistory?
    /// A volume has another name than in containerd's record.
    var hasRenamedVolume: Bool?

    /// Anonymous volumes that cover another mount at the same path, as an earlier swarmd made for `VOLUME /db/` and a
    /// mount at `/db`. They hold the data that was meant for that mount.
    var coveringVolumes: [String] {
        let byPath = Dictionary(grouping: mounts ?? []) { ContainerPath.normalized($0.destination) }
        return byPath.values.filter { $0.count > 1 }.joined().map(\.name).filter(anonymousVolumes.contains).sorted()
    }

    /// Whether it had a process when the record was saved. A task's container has one from its creation.
    var hadProcess: Bool { finishedAt == nil && (standalone == nil || startedAt != nil) }

    var isOneOff: Bool { standalone == nil && labels[OneOffCommand.containerLabel] != nil }
    var takesInput: Bool { spec.openStdin == true && (standalone != nil || isOneOff) }

    /// Whether its output is kept.
    var isLogged: Bool { logDriver != "none" || spec.tty == true }

    /// - Parameters:
    ///   - path: where ``write(to:)`` put it.
    ///   - privatePath: where ``writePrivate(to:)`` put the rest; after a reboot that is gone, and so is every process
    ///     that could need it.
    /// - Returns: nil for a record that is missing or cannot be read.
    static func read(_ path: String, private privatePath: String) -> ContainerRecord? {
        func decode<Value: Decodable>(_ type: Value.Type, _ path: String) -> Value? {
            FileManager.default.contents(atPath: path).flatMap { try? JSONDecoder().decode(type, from: $0) }
        }
        guard var record = decode(ContainerRecord.self, path) else { return nil }
        if let rest = decode(PrivateRecord.self, privatePath) {
            (record.arguments, record.environment) = (rest.arguments, rest.environment)
            (record.spec, record.process, record.healthcheck) = (rest.spec, rest.process, rest.healthcheck)
            record.healthProbe = rest.healthProbe
        }
        return record
    }

    /// Replaces the file in one step, so that a crash leaves the old one or the new one.
    ///
    /// The file may lie on a disk, so nothing that a task's author may want to keep to themselves is in it.
    func write(to path: String) throws(SwarmError) {
        // It is started again after a reboot, from this file alone; Docker keeps it so, too.
        guard standalone == nil else { return try Self.write(self, to: path, isPrivate: true) }
        var plain = self
        (plain.arguments, plain.environment) = ([], [])
        (plain.process, plain.healthcheck, plain.healthProbe) = (nil, nil, nil)
        plain.spec = ContainerSpec(image: spec.image)
        plain.spec.tty = spec.tty
        try Self.write(plain, to: path)
    }

    /// What ``write(to:)`` leaves out; it does not change after the container is made.
    func writePrivate(to path: String) throws(SwarmError) {
        try Self.write(
            PrivateRecord(
                arguments: arguments, environment: environment, spec: spec, process: process,
                healthcheck: healthcheck, healthProbe: healthProbe),
            to: path)
    }

    static func write(_ value: some Encodable, to path: String, isPrivate: Bool = false) throws(SwarmError) {
        do {
            let bytes = try JSONEncoder().encode(Versioned(value))
            if isPrivate { return try ProtectedRecord.write(bytes, to: path) }
            try bytes.write(to: URL(filePath: path), options: .atomic)
        } catch let error as SwarmError {
            throw error
        } catch {
            throw SwarmError(.resourceExhausted, "cannot write \(path)", cause: "\(error)")
        }
    }

    func info(state: ContainerState, pid: Int?) -> ContainerInfo {
        var info = ContainerInfo(
            id: id, name: name, image: image, imageID: imageID, labels: labels, state: state,
            createdAt: createdAt)
        info.pid = pid
        info.exitCode = state == .exited ? exitCode ?? 137 : exitCode
        info.oomKilled = oomKilled
        (info.startedAt, info.finishedAt) = (startedAt, finishedAt)
        (info.arguments, info.environment) = (arguments, environment)
        info.mounts = mounts ?? []
        info.mountFindings = mountHistory?.reported ?? []
        // Its process has "/" where nobody has said anything.
        let began = process?.cwd == "/" ? nil : process?.cwd
        info.workingDirectory = [spec.dir, imageDirectory, began].compactMap { $0 }.first { !$0.isEmpty } ?? ""
        info.imagePorts = imagePorts ?? []
        info.appArmorProfile = process?.apparmorProfile ?? ""
        info.request = request
        info.runtime = runtime ?? NodeRuntimes.runc
        return info
    }

    /// What it was made from, with the limits that it has now.
    var request: ContainerRequest {
        let network: ContainerRequest.NetworkMode =
            switch networkNamespace {
            case nil: .none
            case "": .host
            case let path?: .namespace(path: path)
            }
        var request = ContainerRequest(
            id: id, name: name, image: image, spec: spec, limits: limits, reservations: reservations,
            labels: labels, network: network)
        (request.standalone, request.taskHost, request.healthProbe) = (standalone, taskHost, healthProbe)
        (request.logDriver, request.logOptions) = (logDriver ?? "", logOptions ?? [:])
        request.slotVolumes = (slotVolumes ?? [:]).mapValues(ContainerRequest.SlotVolume.init)
        return request
    }

    mutating func takeLimits(of request: ContainerRequest) {
        (limits, reservations, taskHost) = (request.limits, request.reservations, request.taskHost)
        // Its other wishes may have changed meanwhile.
        standalone?.takeShare(of: request.host)
    }
}

/// The part of a container's record that must not lie on a disk: what its task says to run, and with what.
private struct PrivateRecord: Codable {
    var arguments: [String]
    var environment: [String]
    var spec: ContainerSpec
    var process: OCISpecification.Process?
    var healthcheck: HealthConfig?
    var healthProbe: HealthProbe?
}

/// Files for root's eyes, replaced in one step.
enum ProtectedRecord {
    static func write(_ bytes: Data, to path: String) throws(SwarmError) {
        let temporary = path + ".new"
        let descriptor = unsafe open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw failure(path) }
        defer { close(descriptor) }
        guard Posix.writeAll(Array(bytes), to: descriptor) else { throw failure(path) }
        guard fsync(descriptor) == 0, unsafe rename(temporary, path) == 0 else { throw failure(path) }
        try DiskSync.name(of: path)
    }

    private static func failure(_ path: String) -> SwarmError {
        SwarmError(.resourceExhausted, "cannot write \(path): \(SystemError(errno))")
    }
}
