import Foundation
import Logging
import SwarmCore
import Testing

@testable import ContainerdRuntime

/// The property names of a container's record are keys on disk, and a record that cannot be read loses its container.
struct ContainerRecordFormatTests {
    /// A record with every top-level key that the last release wrote.
    private static let golden = """
        {"id":"c","name":"n","image":"busybox:latest","imageID":"sha256:0","labels":{"a":"b"},"arguments":["sh"],
        "environment":["A=1"],"stopSignal":"SIGINT","createdAt":"2024-01-01T00:00:00.000000001Z",
        "startedAt":"2024-01-01T00:00:01.000000001Z","finishedAt":"2024-01-01T00:00:02.000000001Z","exitCode":137,
        "oomKilled":true,"spec":{"Image":"busybox:latest"},"anonymousVolumes":["v"],
        "process":{"args":["sh"],"cwd":"/","env":["A=1"],"oomScoreAdj":0,
        "user":{"additionalGids":[3],"gid":2,"uid":1}},
        "healthcheck":{"Test":["CMD","true"]},"isHealthy":true,"logDriver":"local","logOptions":{"max-file":"2"},
        "limits":{"MemoryBytes":8388608},"reservations":{"NanoCPUs":1000000},"networkNamespace":"/run/netns/c",
        "mounts":[{"destination":"/d","isWritable":true,"name":"v","propagation":"","source":"/v","part":"/v/p",
        "type":"volume"}],"taskHost":\(host),"imageDirectory":"/app","imagePorts":["80/tcp"]}
        """

    private static let host = """
        {"cpuShares":0,"deviceRules":[],"devices":[],"ipcMode":"","links":[],"memoryNodes":"","pidMode":"",
        "processors":"","sharedMemoryBytes":0,"swapBytes":0,"utsMode":"","volumesFrom":[]}
        """

    /// Flattens a document into one `path=value` line for each scalar or empty collection.
    private func leaves(_ value: Any, at path: String = "") -> Set<String> {
        if let object = value as? [String: Any], !object.isEmpty {
            return Set(object.flatMap { leaves($1, at: "\(path)/\($0)") })
        }
        if let array = value as? [Any], !array.isEmpty {
            return Set(array.enumerated().flatMap { leaves($1, at: "\(path)/\($0)") })
        }
        return ["\(path)=\(value)"]
    }

    private func lost(from before: Data, in after: Data) throws -> Set<String> {
        try leaves(JSONSerialization.jsonObject(with: before))
            .subtracting(leaves(JSONSerialization.jsonObject(with: after)))
    }

    @Test func `every key of a record is read and written again`() throws {
        let golden = Data(Self.golden.utf8)
        let record = try JSONDecoder().decode(ContainerRecord.self, from: golden)
        #expect(try lost(from: golden, in: JSONEncoder().encode(record)) == [])
    }

    @Test func `the records that the last release wrote are read and saved without loss`() throws {
        let scratch = try ScratchDirectory()
        let tests = URL(filePath: #filePath).appending(path: "../../..").standardized.path
        let archive = tests + "/ClusterTests/Scenarios/released-state/data.tar.gz"
        try Shell.run("tar -C '\(scratch.path)' -xf '\(archive)' --wildcards '*/record.json'")
        let files = ContainerRecordFiles(
            configuration: RuntimeConfiguration(dataDirectory: scratch.path, runDirectory: scratch.path + "/run"),
            logger: Logger(label: "test"))
        var standaloneCount = 0
        for id in try FileManager.default.contentsOfDirectory(atPath: scratch.path + "/containers") {
            let file = URL(filePath: "\(scratch.path)/containers/\(id)/record.json")
            let before = try Data(contentsOf: file)
            let record = try #require(try files.read(of: id))
            try files.save(record)
            #expect(try lost(from: before, in: Data(contentsOf: file)) == [])
            if record.standalone != nil { standaloneCount += 1 }
        }
        #expect(standaloneCount == 1)
    }
}
