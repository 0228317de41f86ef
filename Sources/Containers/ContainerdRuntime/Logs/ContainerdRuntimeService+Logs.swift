package import Ports
package import SwarmCore
package import SwarmModel

extension ContainerdRuntimeService {
    package func logs(
        _ containerID: String, _ options: LogOptions
    ) async throws(SwarmError) -> AsyncThrowingStream<LogLine, any Error> {
        let record = try table.record(of: containerID)
        return try logStore.readableFile(of: record).lines(options)
    }

    package func readLog(
        _ containerID: String, ofTask task: ObjectID, _ options: LogOptions, from position: LogPosition, bytesMax: Int
    ) async throws(SwarmError) -> LogPiece {
        guard let record = table[containerID].record, record.labels["com.docker.swarm.task.id"] == task else {
            return try await logArchive.read(containerID, ofTask: task, options, from: position, bytesMax: bytesMax)
        }
        let file = try logStore.readableFile(of: record)
        // Not here: others are not to wait for the disk.
        return await Self.piece(of: file, options, position, bytesMax)
    }

    /// Includes containers that still exist, because a task may leave the store before its container is removed.
    package func storedLogs(_ filter: StoredLogFilter) -> [StoredLog] {
        let readable = table.entries.values.compactMap(\.record).filter { (try? logStore.readableFile(of: $0)) != nil }
        return readable.compactMap(StoredLog.init).filter(filter.includes) + logArchive.logs.filter(filter.includes)
    }

    private static func piece(
        of file: LogFile, _ options: LogOptions, _ position: LogPosition, _ bytesMax: Int
    ) async -> LogPiece {
        file.piece(options, from: position, bytesMax: bytesMax)
    }

    package func waitForLog(_ containerID: String, beyond position: LogPosition) async {
        guard let file = logStore[containerID] else { return }
        await file.wait(beyond: position)
    }
}
