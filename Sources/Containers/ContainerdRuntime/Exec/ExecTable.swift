import Ports

/// The execs of this node's containers: in memory only, as in Docker.
struct ExecTable: Sendable {
    struct Entry: Sendable {
        var info: ExecInfo
        var session: ExecSession?
        var hasStarted = false
        /// The terminal's size, if it came before the process ran. Web consoles send it together with the start.
        var earlySize: ConsoleSize?
        /// False for swarmd's own commands: a probe every second would push all other events out of the history.
        var causesEvent = true
        /// A health check or a readiness command, which is of no use after this daemon has ended.
        var isCheck = false
        /// When containerd reported the exit. The output may still be open.
        var exitedAt: ContinuousClock.Instant?
        var number: Int
    }

    /// Execs of one container that are remembered, ended ones that nobody asked about included.
    static let perContainerMax = 256
    /// Requests above `largeBytes` may take `largeBytesMax` together, in all containers.
    static let largeBytes = 4 << 10
    static let largeBytesMax = 32 << 20

    private var entries: [String: Entry] = [:]
    /// The keys of `entries` by container, so that no operation depends on the number of other containers.
    private var byContainer: [String: Set<String>] = [:]
    /// The execs with large requests, oldest first.
    private var large: [(id: String, bytes: Int)] = []
    private var next = 0

    subscript(id: String) -> Entry? {
        get { entries[id] }
        set {
            guard let containerID = (newValue ?? entries[id])?.info.containerID else { return }
            entries[id] = newValue
            if newValue == nil {
                byContainer[containerID]?.remove(id)
            } else {
                byContainer[containerID, default: []].insert(id)
            }
        }
    }

    private func entries(of containerID: String) -> [Entry] {
        (byContainer[containerID] ?? []).compactMap { entries[$0] }
    }

    /// Adds a created exec; when the container has its full number, the oldest that is not running goes.
    ///
    /// Running ones stay, however many: each is a process, which the container's own limit counts, and a check of its
    /// health must not fail for shells that clients have left.
    mutating func add(_ info: ExecInfo) {
        let own = entries(of: info.containerID)
        if own.count >= Self.perContainerMax,
            let oldest = own.filter({ !$0.info.isRunning && $0.session == nil }).min(by: { $0.number < $1.number })
        {
            self[oldest.info.id] = nil
        }
        next += 1
        self[info.id] = Entry(info: info, number: next)
        if info.request.byteCount > Self.largeBytes { addLarge(info) }
    }

    /// Forgets the oldest large execs that are not running, until this one fits.
    private mutating func addLarge(_ info: ExecInfo) {
        var excess = large.reduce(info.request.byteCount - Self.largeBytesMax) {
            $0 + (entries[$1.id] == nil ? 0 : $1.bytes)
        }
        for (id, bytes) in large where excess > 0 {
            guard let entry = entries[id], !entry.info.isRunning, entry.session == nil else { continue }
            self[id] = nil
            excess -= bytes
        }
        large = large.filter { entries[$0.id] != nil } + [(info.id, info.request.byteCount)]
    }

    /// Forgets a container's execs.
    /// - Returns: the sessions that were open.
    mutating func removeAll(of containerID: String) -> [ExecSession] {
        let own = entries(of: containerID)
        byContainer[containerID] = nil
        for entry in own { entries[entry.info.id] = nil }
        return own.compactMap(\.session)
    }

    func isRunning(in containerID: String) -> Bool {
        entries(of: containerID).contains { $0.info.isRunning }
    }

    func identifiers(of containerID: String) -> [String] {
        entries(of: containerID).filter { $0.info.isRunning || !$0.hasStarted }
            .sorted { $0.number < $1.number }.map(\.info.id)
    }
}
