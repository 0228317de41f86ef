import SwarmCLI
import SwarmClient
import SwarmCore
import SwarmModel
import Testing

@Suite struct ServiceTaskTests {
    private static func task(
        _ id: String, slot: Int?, on node: String, _ state: TaskState = .running, desired: TaskState = .running
    ) -> SwarmTask {
        var task = SwarmTask(id: id, slot: slot, nodeID: node, desiredState: desired)
        (task.status.state, task.status.containerStatus) = (state, ContainerStatus(containerID: "c" + id, pid: 7))
        return task
    }

    private func select(_ argument: String, _ tasks: [SwarmTask]) -> [String] {
        let nodes = [("n1", "a.example", "ready"), ("n2", "2", "ready"), ("n3", "lost", "down")].map {
            id, name, state in
            var node = Node(id: id, spec: NodeSpec(role: "worker"), status: NodeStatus(state: state))
            node.description.hostname = name
            return node
        }
        return ServiceTasks(argument).select(from: tasks, of: "web", nodes: nodes).map { "\($0.name) \($0.taskID)" }
    }

    @Test func `running tasks come first, by slot, and ended or lost ones are left out`() {
        let tasks = [
            Self.task("stops", slot: 1, on: "n1", desired: .shutdown),
            Self.task("starts", slot: 1, on: "n2", .starting),
            Self.task("ten", slot: 10, on: "n2"), Self.task("two", slot: 2, on: "n1"),
            Self.task("failed", slot: 2, on: "n1", .failed), Self.task("lost", slot: 3, on: "n3", desired: .shutdown),
        ]
        #expect(select("web", tasks) == ["web.2 two", "web.10 ten", "web.1 starts", "web.1 stops"])
        #expect(select("web.1", tasks) == ["web.1 starts", "web.1 stops"])
        #expect(select("web.2", tasks) == ["web.2 two"])
        #expect(select("web.1.stops", tasks) == ["web.1 stops"])
        #expect(select("web.3", tasks).isEmpty)
        #expect(select("web.", tasks).isEmpty)
    }

    @Test(arguments: ["web.n1", "web.a.example", "web.here", "web.n1.here"])
    func `a global service's task is named by its node or its ID`(argument: String) {
        let tasks = [Self.task("here", slot: nil, on: "n1"), Self.task("there", slot: nil, on: "n2")]
        #expect(select(argument, tasks) == ["web.n1 here"])
    }

    @Test func `ports are parsed`() throws {
        let pairs = try ["80", "8080:80", ":80", "0:80"].map { try PortPair($0) }
        #expect(pairs.map { [$0.local, $0.remote] } == [[80, 80], [8080, 80], [0, 80], [0, 80]])
        for text in ["", "0", "80:", "1:2:3", "65536", "x:80", "80/udp"] {
            #expect(throws: CommandFailure.self, "\(text)") { try PortPair(text) }
        }
    }

    @Test func `statistics show the CPU share since the last table, and dashes for what is unknown`() throws {
        func reading(_ id: String, cpu: Int?, at time: Int) throws -> ServiceStats.Reading {
            let task = RunningTask(name: "web.\(id)", taskID: id, containerID: "c", hostname: "node1")
            guard let cpu else { return ServiceStats.Reading(task, .failure(CommandFailure("unreachable"))) }
            let text = """
                {"cpu_stats":{"cpu_usage":{"total_usage":\(cpu)},"system_cpu_usage":\(time),"online_cpus":2},
                "precpu_stats":{},"pids_stats":{"current":3}}
                """
            return ServiceStats.Reading(task, .success(try JSONValue(parsing: Array(text.utf8))))
        }
        let readings = try [
            reading("1", cpu: 60, at: 140), reading("2", cpu: 5, at: 140), reading("3", cpu: nil, at: 0),
        ]
        let table = try ServiceStats.listing(readings, previous: [reading("1", cpu: 50, at: 100)], truncates: true)
            .render(format: "{{.Name}} {{.Node}} {{.CPUPerc}} {{.PIDs}}")
        #expect(table == "web.1 node1 50.00% 3\nweb.2 node1 -- 3\nweb.3 node1 -- --\n")
    }
}
