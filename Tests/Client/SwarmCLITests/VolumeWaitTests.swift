import APITypes
import Reports
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

/// The volume `data` on node `a`, which the service `db` uses.
@Suite struct VolumeWaitTests {
    private static let lost: String = "no suitable node (volume data is on node a, which is down: wait or restore it)"

    private var volume = VolumeStatus(name: "data", state: .ok)
    private var move = VolumeOperationStatus(
        VolumeOperation(
            id: "op", .move, volumes: [.init(name: "data", source: "a", copy: nil)], node: "b", cause: "requested",
            startedAt: .zero), node: "host-b")
    private let running = SwarmTask(id: "t", serviceID: "db", slot: 1, nodeID: "a", status: TaskStatus(state: .running))
    private var pending = SwarmTask(id: "p", serviceID: "db", slot: 1, status: TaskStatus(state: .pending))

    init() {
        (volume.nodeID, volume.node, volume.users) = ("a", "host-a", [.init(service: "db", serviceID: "db")])
        pending.status.err = Self.lost
    }

    private func at(_ second: Int) -> Instant { Instant(nanoseconds: Int64(second) * 1_000_000_000) }

    @Test mutating func `an operation's wait ends when its services run again, or after a limit`() {
        var progress = VolumeOperationProgress()
        move.interrupted = volume.users
        var outcomes = [progress.observe(move, at: at(0))]
        move.phase = .completed
        outcomes += [1000, 1299, 1300].map { progress.observe(move, at: at($0)) }
        move.interrupted[0].isRunning = true
        outcomes.append(progress.observe(move, at: at(1301)))
        (move.phase, move.error) = (.failed, "disk\nfull")
        outcomes.append(progress.observe(move, at: at(1302)))
        let failure: String = #"move of data to host-b failed: disk\nfull"#
        #expect(outcomes == [.waiting, .waiting, .waiting, .notRunning(volume.users), .done, .failed(failure)])
    }

    @Test mutating func `a restore does not take a moment of running for a start`() {
        var progress = VolumeOperationProgress()
        (move.action, move.phase, move.interrupted) = (.restore, .completed, volume.users)
        var outcomes: [VolumeOperationProgress.Outcome] = []
        for (second, isRunning, failures) in [(0, true, 0), (1, false, 1), (6, true, 1), (12, true, 2), (13, false, 3)]
        {
            (move.interrupted[0].isRunning, move.interrupted[0].failures) = (isRunning, failures)
            outcomes.append(progress.observe(move, at: at(second)))
        }
        #expect(outcomes == [.waiting, .waiting, .waiting, .waiting, .notRunning(move.interrupted)])
        move.interrupted[0].isRunning = true
        outcomes = [20, 23].map { progress.observe(move, at: at($0)) }
        #expect(outcomes == [.waiting, .done])
    }

    @Test mutating func `without a terminal each phase is one line`() {
        var (display, text) = (ProgressDisplay(isTerminal: false, columns: 80), "")
        for (phase, bytes) in [(.preparing, 1), (.preparing, 2), (.finishing, 3)] as [(VolumeOperation.Phase, Int64)] {
            (move.phase, move.progress) = (phase, .init(VolumeProgress("copying", bytes: bytes)))
            text += display.show([move.progressLine(showsBytes: false)]).text
        }
        #expect(text == "move of data to host-b: first pass\nmove of data to host-b: final pass\n")
    }

    @Test mutating func `a wait is shown without a terminal too`() {
        move.progress = .init(.waiting("waiting for its turn"))
        #expect(move.progressLine(showsBytes: false).text == "move of data to host-b: waiting for its turn")
    }

    @Test mutating func `a service waits for a move as long as it takes, and not for lost data`() {
        func verdict(_ volume: VolumeStatus, _ task: SwarmTask) -> String? {
            var (judge, evidence) = (WaitJudge(), WaitEvidence(subject: .service("db"), findings: []))
            evidence.add([volume], of: Service(id: "db", spec: ServiceSpec(name: "db")), tasks: [task])
            return [0, 3600].compactMap { judge.verdict(on: [evidence], at: at($0)) }.first
        }
        #expect(verdict(volume, pending)?.contains(Self.lost) == true)
        volume.operation = move
        #expect(verdict(volume, pending) == nil)
    }

    @Test mutating func `a drain waits while data moves, and fails once the move has failed`() {
        var drain = DrainedVolumes()
        (volume.operation, volume.failedMove) = (move, .init(count: 1, time: .zero, node: "host-b", error: "disk full"))
        for _ in 1...2 { drain.observe([volume], on: "a", open: [running]) }
        #expect(drain.isBusy && drain.failure == nil)
        volume.operation = nil
        drain.observe([volume], on: "a", open: [running])
        #expect(!drain.isBusy && drain.failure == nil)
        drain.observe([volume], on: "a", open: [running])
        #expect(drain.failure == "volume data could not move to node host-b: disk full")
    }

    @Test mutating func `a drain waits for a volume without a task, until it moves or is seen to stay`() {
        var drain = DrainedVolumes()
        var seen: [[String]] = []
        for operation in [nil, move, move, nil, nil] {
            volume.operation = operation
            drain.observe([volume], on: "a", open: [])
            seen.append(drain.awaited)
        }
        #expect(seen == [["data"], ["data"], ["data"], ["data"], []])
        volume.failedMove = .init(count: 1, time: .zero, node: "host-b", error: "disk full")
        for _ in 1...2 { drain.observe([volume], on: "a", open: []) }
        #expect(drain.awaited == ["data"] && drain.failure?.contains("disk full") == true)
    }

    @Test mutating func `a drain does not wait for a task whose data stays`() {
        var drain = DrainedVolumes()
        for _ in 1...2 { drain.observe([volume], on: "a", open: [pending]) }
        #expect(drain.heldTasks == ["p"])
        #expect(DrainedVolumes.warning([volume], on: Node(id: "a"))?.contains("volumes: data.") == true)
        volume.nodeID = "b"
        drain.observe([volume], on: "a", open: [pending])
        #expect(drain.heldTasks.isEmpty && DrainedVolumes.warning([volume], on: Node(id: "a")) == nil)
    }

    @Test mutating func `the lists show the choices for lost data`() throws {
        let tasks = TaskListing(serviceNames: [:], nodeNames: [:], truncates: true, now: .zero).listing([pending])
        #expect(try tasks.render(format: "{{.Error}}").contains(Self.lost))
        volume.state = .lost
        let text = VolumeStatusText(now: .zero)
        #expect(try text.listing([volume]).render(format: "{{.Node}} {{.State}} {{.Users}}") == "host-a lost db\n")
        #expect(text.details(of: volume).contains("swarmctl volume start-empty data"))
    }

    @Test func `completion offers the swarm's volumes and nodes`() {
        func nouns(_ words: String...) -> [Noun] { Completion(of: ["volume"] + words, in: SwarmCommand.root).nouns }
        #expect(nouns("move", "") == [.swarmVolume] && nouns("rm", "") == [.volume])
        #expect(nouns("move", "--node", "") == [.node])
    }
}
