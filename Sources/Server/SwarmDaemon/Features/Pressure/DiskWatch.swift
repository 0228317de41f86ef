import ContainerdRuntime
import HostSystem
import Logging
import Reports
import SwarmModel

/// Frees space when the node's disks run low, and reports the pressure that remains.
actor DiskWatch {
    /// The pause after a pass that left the disk too full, which limits the requests to registries.
    private static let retryInterval: Duration = .seconds(60)
    /// Each new report walks the data directory, and is a write to the store.
    private static let reportInterval: Duration = .seconds(600)

    private(set) var findings: [Finding] = []
    private let context: NodeContext
    private let collector: ImageCollector
    private let layers: LayerGuard
    private let evicts: Bool
    private let report: @Sendable (String?) async -> Void
    /// One for each file system, that of the images first.
    private let directories: [String]
    private var pass: Task<Void, Never>?
    private var lastPass: (time: ContinuousClock.Instant, wasLow: Bool)?
    private var reported: (time: ContinuousClock.Instant, free: Int64)?

    init(
        _ context: NodeContext, _ runtime: ContainerdRuntimeService, evicts: Bool,
        report: @escaping @Sendable (String?) async -> Void
    ) async {
        (self.context, self.evicts, self.report) = (context, evicts, report)
        let data: String = context.configuration.dataDirectory
        var devices: Set<UInt64?> = []
        directories = [runtime.imageDirectory, data, data + "/volumes"].filter {
            devices.insert(FreeSpace(at: $0)?.device).inserted
        }
        layers = LayerGuard(runtime, context.disk.reclaimer)
        collector = ImageCollector(runtime, policy: context.configuration.registries.collection)
        await collector.join(context.disk, in: runtime.imageDirectory)
        context.disk.reclaimer.add(.temporaryFiles, in: runtime.imageDirectory) { [layers] in
            if evicts { await layers.deleteTemporaryFiles(until: $0) }
        }
        context.disk.reclaimer.add(.taskLogs, in: data) { _ in
            try? await BlockingWork.run { runtime.logArchive.prune() }
        }
    }

    /// It looks more often the nearer the reserve is, and most often while the disk is filling.
    func run() async {
        defer { pass?.cancel() }
        var (previous, nextReview): (TreeSize?, ContinuousClock.Instant) = (nil, .now)
        var fillsUntil: ContinuousClock.Instant = .now
        while !Task.isCancelled {
            var pause: Duration = .seconds(2)
            if evicts, let space = FreeSpace(at: directories[0]) {
                if space.free != previous { await layers.check(space) }
                if let previous,
                    previous.bytes - space.free.bytes > min(4 << 20, space.reserve.bytes / 64)
                        || previous.inodes - space.free.inodes > space.reserve.inodes / 50
                {
                    fillsUntil = .now + .seconds(1)
                }
                previous = space.free
                pause = min(max(space.timeToReserve, .milliseconds(.now < fillsUntil ? 5 : 250)), pause)
            }
            if .now >= nextReview {
                nextReview = .now + .milliseconds(1900)
                await review()
            }
            if pause < .seconds(2) { try? await Task.sleep(for: pause) } else { await Ticks.next(every: pause) }
        }
    }

    private var lowDirectory: String? {
        directories.first { FreeSpace(at: $0).map { $0.has(reported == nil ? $0.lowMark : $0.recoveryMark) } == false }
    }

    /// Whether the reported figures are no longer near the truth.
    private var hasDrifted: Bool {
        guard let reported, let space = lowDirectory.flatMap(FreeSpace.init) else { return false }
        return .now - reported.time > .seconds(10) && abs(reported.free - space.free.bytes) >= space.reserve.bytes / 2
    }

    private func review() async {
        let isLow: Bool = lowDirectory != nil
        if !isLow, reported != nil {
            (reported, findings) = (nil, [])
            await report(nil)
        }
        if !isLow || hasDrifted { lastPass?.wasLow = false }
        guard isLow || collector.isAboveHighThreshold else { return lastPass = nil }
        guard pass == nil, lastPass.map({ .now - $0.time >= Self.retryInterval || isLow && !$0.wasLow }) != false else {
            return
        }
        pass = Task {
            await free()
            await describe()
            (pass, lastPass) = (nil, (.now, isLow && reported != nil))
        }
    }

    /// Above the low mark, whole caches stay: a disk may be 85% full for years, and no build would have a cache.
    private func free() async {
        let (reclaimer, startsCollection) = (context.disk.reclaimer, collector.isAboveHighThreshold)
        for directory in directories where FreeSpace(at: directory).map({ $0.has($0.lowMark) }) == false {
            await reclaimer.run(in: directory) { $0.has($0.recoveryMark) }
        }
        guard startsCollection else { return }
        await reclaimer.run(in: directories[0], through: .oldBuildSteps) { [collector] _ in
            collector.isBelowLowThreshold
        }
        await collector.collect(untilLowThreshold: true)
    }

    private func describe() async {
        guard let directory = lowDirectory, let space = FreeSpace(at: directory) else { return }
        if let reported, .now - reported.time < Self.reportInterval, !hasDrifted { return }
        let survey: DiskSurvey = await DiskSurvey(
            space, data: context.configuration.dataDirectory, images: directories[0], layers: layers.measure(),
            names: layers.names)
        let message: String = "disk pressure: " + survey.summary + survey.largest
        if reported == nil {
            context.logger.warning(
                "the disk is low, and no more can be freed safely", metadata: ["usage": "\(message)"])
        }
        reported = (.now, space.free.bytes)
        findings = [.note(.disk, message, remedy: NodePressure.disk.remedy)]
        if !space.has(space.reserve) { findings[0].status = .problem }
        await report(survey.summary)
    }
}
