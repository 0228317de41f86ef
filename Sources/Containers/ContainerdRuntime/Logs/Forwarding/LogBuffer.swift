import FoundationEssentials
import Glibc
import LogDrivers
import Ports
import SwarmCore

/// The directory that holds one container's lines for its collector, and how far they have been delivered.
struct LogBuffer: Sendable {
    /// The names are keys on disk.
    struct Checkpoint: Codable, Sendable, Equatable {
        var file: Int64 = 0
        var offset = 0
        var fragments = FragmentCounter()

        var position: LogPosition { LogPosition(file: file, offset: offset) }
    }

    /// A checkpoint is padded to one disk sector, so that a single write replaces it whole.
    private static let checkpointBytes = 512

    let directory: String
    var logPath: String { directory + "/container.log" }

    func create(_ envelope: LogEnvelope) throws(SwarmError) {
        do {
            try FileManager.default.createDirectory(
                atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
            if readEnvelope() != envelope {
                try JSONEncoder().encode(Versioned(envelope)).write(
                    to: URL(filePath: directory + "/envelope.json"), options: .atomic)
            }
        } catch {
            throw SwarmError(.resourceExhausted, "cannot write the log buffer \(directory)", cause: "\(error)")
        }
    }

    func readEnvelope() -> LogEnvelope? { read("envelope.json") }

    /// The beginning of the log if no checkpoint can be read.
    func readCheckpoint() -> Checkpoint { read("checkpoint.json") ?? Checkpoint() }

    /// A power failure can keep a checkpoint without the lines before it. New lines would then be skipped.
    func readCheckpoint(within file: LogFile) -> Checkpoint {
        let (saved, parts) = (readCheckpoint(), file.parts())
        defer { for part in parts { close(part.descriptor) } }
        guard let part = parts.first(where: { $0.birth == saved.file }), part.size < saved.offset else { return saved }
        let lowered = Checkpoint(file: saved.file, offset: part.size)
        save(lowered)
        return lowered
    }

    /// A checkpoint that cannot be written only causes duplicates after a restart.
    func save(_ checkpoint: Checkpoint) {
        guard let json = try? JSONEncoder().encode(Versioned(checkpoint)) else { return }
        let padding = repeatElement(UInt8(ascii: " "), count: max(Self.checkpointBytes - json.count, 0))
        write([UInt8](json) + padding, to: "checkpoint.json")
    }

    /// When the container was removed. Nil while it exists.
    var removedAt: Timestamp? { read("removed.json") }

    func setRemoved(at time: Timestamp?) {
        unsafe unlink(directory + "/removed.json")
        if let time { write(Array("\"\(time)\"".utf8), to: "removed.json") }
    }

    var sizeOnDisk: Int {
        ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).reduce(0) { sum, name in
            let descriptor = unsafe open(directory + "/" + name, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { return sum }
            defer { close(descriptor) }
            return sum + FileBytes.size(descriptor)
        }
    }

    func delete() { try? FileManager.default.removeItem(atPath: directory) }

    private func read<Value: Decodable>(_ name: String) -> Value? {
        FileManager.default.contents(atPath: directory + "/" + name).flatMap {
            try? JSONDecoder().decode(Value.self, from: $0)
        }
    }

    private func write(_ bytes: [UInt8], to name: String) {
        let descriptor = unsafe open(directory + "/" + name, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return }
        _ = FileBytes.write(bytes[...], to: descriptor)
        close(descriptor)
    }
}
