import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// The progress lines of the image pulls that a waiting command depends on. No error here ends the wait.
struct PullWatch {
    private static let interval: Duration = .seconds(1)
    private static let maximumLines: Int = 5

    private let query: Query
    /// Nil if the daemon has no such route.
    private var nextCheck: Instant? = StackClock.now + PullWatch.interval
    private(set) var lines: [ProgressLine] = []

    init(service: ObjectID) { query = ["service": service] }
    init(stack: String) { query = ["stack": stack] }

    /// May be called on every poll. It asks the daemon less often, and clears the lines once the wait `isDone`.
    mutating func refresh(_ invocation: Invocation, isDone: Bool) async {
        guard !isDone else { return update([], isTerminal: invocation.console.isTerminal) }
        guard !invocation.isOn("quiet"), let due = nextCheck, StackClock.now >= due else { return }
        do {
            update(try await invocation.client.get("/swarmd/pulls", query), isTerminal: invocation.console.isTerminal)
            nextCheck = StackClock.now + Self.interval
        } catch { nextCheck = EngineRefusal.isUnknownRoute(error) ? nil : StackClock.now + Self.interval }
    }

    /// Makes one line for each image, and clears the lines that are left over.
    mutating func update(_ pulls: [NodePull], isTerminal: Bool) {
        // Without a terminal, each change is another line in a log.
        let texts: [String] = Dictionary(grouping: pulls, by: \.image).sorted { $0.key < $1.key }
            .prefix(Self.maximumLines).compactMap { Self.text(for: $0.value, percentStep: isTerminal ? 1 : 10) }
        lines = (0..<max(texts.count, lines.count)).map {
            ProgressLine("pull \($0)", $0 < texts.count ? texts[$0] : "")
        }
    }

    /// Describes the slowest of one image's pulls.
    private static func text(for pulls: [NodePull], percentStep: Int) -> String? {
        func percent(_ progress: ImagePullProgress) -> Int {
            let share: Double = Double(progress.bytes) * 100 / Double(max(progress.totalBytes, 1))
            return Int(min(max(share, 0), 100)) / percentStep * percentStep
        }
        func rank(_ pull: NodePull) -> (Int, Int, String) {
            (percent(pull.progress), pull.progress.extractedLayers, pull.node)
        }
        guard let pull = pulls.min(by: { rank($0) < rank($1) }) else { return nil }
        let progress: ImagePullProgress = pull.progress
        let state: String =
            progress.bytes < progress.totalBytes
            ? "\(percent(progress))% of \(Size.human(progress.totalBytes))"
            : "\(progress.extractedLayers)/\(progress.layers) layers extracted"
        // A registry and a digest would push the numbers off the screen.
        let name: Substring = pull.image.prefix { $0 != "@" }.split(separator: "/").last ?? ""
        return "pulling \(name) on \(pull.node): \(state)"
            + (progress.isWaiting == true ? ", waiting for other downloads on that node" : "")
            + (pulls.count > 1 ? " (slowest of \(pulls.count) nodes)" : "")
    }
}
