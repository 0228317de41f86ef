import FoundationEssentials
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

@Suite struct TaskWriterTests {
    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test func `a task is written as its encoder writes what clients may see, whatever is in it`() throws {
        var (json, writer) = (JSONBytes(), TaskWriter())
        var (seen, before): (Set<String>, SwarmTask?) = ([], nil)
        for seed in 0..<600 as Range<UInt64> {
            var task = try MadeUp.value(SwarmTask.self, seed: seed)
            // Tasks of one service and one network, now and then with other templates than before.
            task.serviceID = task.serviceID.map { _ in "service\(seed % 3)" }
            if let before, seed % 5 > 0 {
                (task.spec, task.networksAttachments) = (before.spec, before.networksAttachments)
            }
            before = task
            json.removeAll()
            try writer.write(task, to: &json)
            let expected = text(try OrderedJSON.encode(DockerForm.of(task)))
            try #require(text(json.bytes) == expected, "seed \(seed)")
            for member in Mirror(reflecting: task).children {
                let isAbsent = Mirror(reflecting: member.value).displayStyle == .optional && "\(member.value)" == "nil"
                if !isAbsent { seen.insert(member.label ?? "") }
            }
        }
        #expect(seen.count == Mirror(reflecting: SwarmTask(id: "")).children.count)
    }

    @Test func `times are written as they describe themselves`() throws {
        let dice = MadeUp.Dice(state: 1)
        var text = JSONBytes()
        for _ in 0..<10_000 {
            let time = dice.time()
            text.removeAll()
            text.write(time)
            #expect(self.text(text.bytes) == "\"\(time)\"")
        }
    }

    @Test func `a task that Docker's engine showed is shown in the same bytes`() throws {
        let recorded =
            #"{"ID":"9az7x289uzwzhzfayvrp0dvgi","Version":{"Index":128},"#
            + #""CreatedAt":"2026-11-23T03:09:40.947626547Z","UpdatedAt":"2026-11-23T03:09:41.808780425Z","#
            + #""Labels":{},"Spec":{"ContainerSpec":{"#
            + #""Image":"busybox:latest","Args":["sh","-c","for i in 1 2 3; do echo out$i; done"],"Init":false,"#
            + #""DNSConfig":{},"Isolation":"default"},"Resources":{"Limits":{},"Reservations":{}},"Placement":{},"#
            + #""ForceUpdate":0},"ServiceID":"hso2aukc1z1z7of79izhdbbfh","Slot":2,"#
            + #""NodeID":"l3o4fmz8pt67mck0e4j6tidp6","#
            + #""Status":{"Timestamp":"2026-11-23T03:09:41.718461478Z","State":"running","Message":"started","#
            + #""ContainerStatus":{"ContainerID":"80736965a539","PID":32689,"ExitCode":0},"PortStatus":{}},"#
            + #""DesiredState":"running"}"#
        var (json, writer) = (JSONBytes(), TaskWriter())
        try writer.write(try JSONDecoder().decode(SwarmTask.self, from: Data(recorded.utf8)), to: &json)
        #expect(text(json.bytes) == recorded)
    }
}
