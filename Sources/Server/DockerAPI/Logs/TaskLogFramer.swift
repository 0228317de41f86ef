import Dispatching
import EngineHTTP
import LogDrivers
import LogGathering
import NIOCore
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization

/// Frames the lines of a service's tasks for one client.
///
/// Clients put the task's name before every frame, so each frame holds one whole line, however long.
final class TaskLogFramer: Sendable {
    private struct Source: Hashable {
        var task: ObjectID
        var service: ObjectID
        var node: ObjectID
    }

    private struct State {
        var joiner = LongLineJoiner<Source>()
        /// By task, since a tag or a label may differ from one task to the next.
        var formats: [ObjectID: LogFormat] = [:]
    }

    /// A follower sees new tasks for as long as it runs, so the cache is emptied at this size.
    private static let formatsMax = 4096

    private let showsTime: Bool
    private let showsDetails: Bool
    private let hasTerminal: Bool
    /// Of the tasks that the store no longer has.
    private let names: [ObjectID: String]
    /// For the fragments of long lines.
    private let claim: MemoryClaim
    private let state = Mutex(State())

    init(
        showsTime: Bool, showsDetails: Bool, hasTerminal: Bool, names: [ObjectID: String] = [:],
        within memory: CallerMemory = .unlimited
    ) {
        (self.names, claim) = (names, memory.makeClaim())
        (self.showsTime, self.showsDetails, self.hasTerminal) = (showsTime, showsDetails, hasTerminal)
    }

    func lacksDetails(of lines: [GatheredLine]) -> Bool {
        showsDetails && state.withLock { state in lines.contains { state.formats[$0.task] == nil } }
    }

    func loadDetails(of lines: [GatheredLine], from store: ObjectStore) {
        state.withLock { state in
            if state.formats.count >= Self.formatsMax { state.formats = [:] }
            for line in lines where state.formats[line.task] == nil {
                let hostname = store.nodes[line.node]?.description.hostname ?? ""
                var details = store.tasks[line.task].map { Self.details(of: $0, hostname: hostname) } ?? [:]
                details[StoredLog.nameDetail] = names[line.task]
                state.formats[line.task] = LogFormat(
                    showsTime: showsTime, showsDetails: showsDetails, attributes: details)
            }
        }
    }

    /// The task's attributes and tag, as far as a manager knows its container: not what the image adds.
    static func details(of task: SwarmTask, hostname: String) -> [String: String] {
        guard let options = (task.spec.logDriver ?? task.defaultLogDriver)?.options else { return [:] }
        let written = task.spec.containerSpec ?? ContainerSpec()
        let spec = (try? TaskTemplate(task, hostname: hostname).expand(written)) ?? written
        var origin = LogOrigin(hostname: hostname)
        (origin.containerID, origin.name) = (task.status.containerStatus?.containerID ?? "", task.containerName)
        (origin.imageName, origin.environment) = (spec.image ?? "", spec.env ?? [])
        origin.arguments = (spec.command ?? []) + (spec.args ?? [])
        origin.labels = spec.labels ?? [:]
        origin.labels[Label.taskName] = task.containerName
        origin.labels[Label.serviceName] = task.serviceName
        let ids = [Label.taskID: task.id, Label.serviceID: task.serviceID ?? "", Label.nodeID: task.nodeID ?? ""]
        origin.labels.merge(ids) { $1 }
        // Every line has the three IDs anyway.
        return ((try? origin.details(options)) ?? [:]).filter { ids[$0.key] == nil }
    }

    /// The frames of the lines that are complete.
    func frames(_ lines: [GatheredLine]) -> ByteBuffer {
        state.withLock { state in
            var whole = lines.compactMap { gathered in
                let source = Source(task: gathered.task, service: gathered.service, node: gathered.node)
                return state.joiner.add(gathered.line, from: source).map { (source: source, line: $0) }
            }
            // An array may be twice as large as its content. Without room, long lines go out in parts.
            if (try? claim.resize(to: 2 * state.joiner.heldBytes)) == nil {
                whole += state.joiner.takeUnfinishedLines()
                try? claim.resize(to: 0)
            }
            return frames(whole, formats: state.formats)
        }
    }

    /// The frames of the long lines whose end never arrived.
    func unfinishedFrames() -> ByteBuffer {
        state.withLock { frames($0.joiner.takeUnfinishedLines(), formats: $0.formats) }
    }

    private func frames(_ lines: [(source: Source, line: LogLine)], formats: [ObjectID: LogFormat]) -> ByteBuffer {
        let plain = LogFormat(showsTime: showsTime, showsDetails: showsDetails, attributes: [:])
        var frames = ByteBuffer()
        for (source, line) in lines {
            let gathered = GatheredLine(line, task: source.task, service: source.service, node: source.node)
            var frame = (formats[source.task] ?? plain).frame(line, of: gathered)
            // A terminal's output is not framed: clients print it as it is.
            if hasTerminal { frame.moveReaderIndex(forwardBy: LogFormat.frameHeaderBytes) }
            frames.writeBuffer(&frame)
        }
        return frames
    }
}
