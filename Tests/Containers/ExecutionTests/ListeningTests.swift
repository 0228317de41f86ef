import SwarmCore
import SwarmModel
import Testing

@testable import Execution

struct ListeningTests {
    private let watch = PortWatch(
        containerID: "c", namespace: nil, ports: [TaskPort(80): ["10.0.0.5"]], isStarting: false)

    private func found(_ addresses: String...) -> Listeners {
        watch.listeners(among: addresses.map { BoundSocket($0, TaskPort(80)) }, isLate: false)
    }

    private func task(_ ports: some Sequence<UInt32> = [80]) -> SwarmTask {
        var task = SwarmTask(id: "new", status: TaskStatus(state: .assigned))
        task.endpoint = Endpoint(spec: EndpointSpec(ports: ports.map { PortConfig(targetPort: $0) }))
        (task.requiredPorts, task.replacement) = ([TaskPort(80)], TaskReplacement(.update, .startFirst, of: "old"))
        return task
    }

    private func started(_ task: SwarmTask) -> TaskMachine {
        var machine = TaskMachine(task: task, containerID: "c", hasHealthCheck: false)
        for event in [TaskEvent.begin, .imageReady, .networkAttached, .created, .started(pid: 7)] {
            _ = machine.receive(event, at: .zero)
        }
        return machine
    }

    @Test(arguments: [
        ("0.0.0.0", "open"), ("10.0.0.5", "open"), ("127.0.0.1", "loopback"), ("::1", "loopback"),
        ("10.0.1.5", "other-address"), ("::", "other-address"), ("127.0.0.11", "closed"),
    ])
    func `a port is open only at the address where its traffic arrives`(address: String, state: String) {
        #expect(found(address).ports.map(\.state.rawValue) == [state])
        #expect(found(address, "0.0.0.0").missing.isEmpty)
    }

    @Test func `ranges and ignored ports are not checked`() {
        var task = task([21, 443] + (30_000...30_009))
        task.serviceLabels = ["com.swarmd.ready.ignore-ports": "443"]
        #expect(task.checkedPorts == [TaskPort(21)])
    }

    @Test func `a replacement gets traffic once it listens, and keeps it afterwards`() {
        var machine = started(task())
        #expect(!machine.isServing && machine.status.err == nil)
        _ = machine.receive(.listeners(found("127.0.0.1")), at: .zero)
        _ = machine.receive(.readiness(isReady: true), at: .zero)
        #expect(!machine.isServing && machine.status.reason == .notListening)
        _ = machine.receive(.listeners(found("0.0.0.0")), at: .zero)
        #expect(machine.isServing && machine.status.err == nil)
        #expect(machine.receive(.listeners(found()), at: .zero).isEmpty && machine.isServing)
    }

    @Test func `the option, the predecessor's end and unknown sockets each end the wait`() {
        var (off, alone, hidden) = (task(), task(), started(task()))
        off.serviceLabels = ["com.swarmd.update.require-listening": "false"]
        alone.replacement?.outcome = .completed
        for changed in [off, alone] {
            var machine = started(task())
            _ = machine.setPorts(of: changed, at: .zero)
            #expect(machine.isServing)
        }
        _ = hidden.receive(.listeners(nil), at: .zero)
        #expect(hidden.isServing)
    }

    @Test func `an upgrade takes no running task out of traffic`() {
        var task = task()
        task.status.state = .running
        var machine = TaskMachine(task: task, containerID: "c", hasHealthCheck: false)
        for event in [TaskEvent.adopted(.running(pid: 7, isHealthy: false)), .listeners(found("127.0.0.1"))] {
            #expect(machine.receive(event, at: .zero).isEmpty && machine.isServing)
        }
    }

    @Test(arguments: [true, false])
    func `a task without published ports runs at once, and awaits the others' ports for a while`(opens: Bool) {
        var task = SwarmTask(id: "new", status: TaskStatus(state: .assigned))
        task.networksAttachments = [NetworkAttachment(network: AttachedNetwork(id: "net"))]
        var machine = TaskMachine(task: task, containerID: "c", hasHealthCheck: false)
        machine.commonPorts = [TaskPort(80), TaskPort(9000)]
        let events: [TaskEvent] = [.begin, .imageReady, .networkAttached, .created, .started(pid: 7)]
        for event in events + [.ownPorts([TaskPort(9000)], hasWaited: false)] { _ = machine.receive(event, at: .zero) }
        #expect(machine.isServing && machine.status.ownPorts?.missing == [TaskPort(80)])
        let open: [TaskPort] = opens ? machine.commonPorts : [TaskPort(9000)]
        _ = machine.receive(.ownPorts(open, hasWaited: !opens), at: .zero)
        #expect(machine.status.ownPorts == OwnPorts(open: open))
    }

    @Test func `a search reports fixed ports that others can reach, and the end of the wait`() {
        var search = PortWatch(containerID: "c", namespace: nil, ports: [:], isStarting: false)
        search.search = PortWatch.Search(ignoring: [TaskPort(81)], wait: .seconds(60))
        var schedule = ListenerSchedule(sweepSize: 16)
        schedule.set("a", search, at: .zero)
        let all: [(String, UInt16)] = [("0.0.0.0", 80), ("0.0.0.0", 81), ("127.0.0.1", 82), ("0.0.0.0", 40_000)]
        var events: [TaskEvent] = []
        while let now = schedule.deadline, now - .zero <= .seconds(70) {
            let sockets = now - .zero < .seconds(20) ? [] : all.map { BoundSocket($0.0, TaskPort($0.1)) }
            for (id, watch) in schedule.takeDue(at: now) {
                guard let report = schedule.record(.sockets(sockets), of: id, watch, at: now) else { continue }
                events.append(report.event(of: watch))
            }
        }
        let found: [TaskEvent] = [false, true].map { .ownPorts([TaskPort(80)], hasWaited: $0) }
        #expect(events == [.ownPorts([], hasWaited: false)] + found)
    }

    @Test func `an idle node reads a fixed number of tasks, all in turn, and reports only changes`() throws {
        var schedule = ListenerSchedule(sweepSize: 16)
        for number in 0..<500 { schedule.set("\(number)", watch, at: .zero) }
        var (late, reports): ([ObjectID], [ObjectID: [Bool?]]) = ([], [:])
        while let now = schedule.deadline, now - .zero <= .seconds(420) {
            for (id, watch) in schedule.takeDue(at: now) {
                if now - .zero > .seconds(20) { late.append(id) }
                let sockets = id == "7" && now - .zero < .seconds(60) ? [] : [BoundSocket("0.0.0.0", TaskPort(80))]
                guard let report = schedule.record(.sockets(sockets), of: id, watch, at: now) else { continue }
                reports[id, default: []].append(report.listeners?.isOverdue)
                #expect(now - .zero <= .seconds(60))
            }
        }
        #expect(late.count <= 40 * 16 && Set(late).count == 500)
        #expect(reports["7"] == [false, true, false] && reports["8"] == [false])
    }
}
