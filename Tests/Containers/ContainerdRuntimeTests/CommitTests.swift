import Glibc
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct CommitTests {
    @Test func `a container's changes become an image on top of its own`() async throws {
        try await withRuntime { runtime, _ in
            var worker = request(["sh", "-c", "echo more >/new; rm /bin/vi; exit 0"]) { $0.env = ["A=1", "B=2"] }
            worker.standalone = StandaloneContainer()
            try await runtime.create(worker)
            _ = try await runtime.start(worker.id)
            #expect(try await runtime.wait(worker.id, for: .notRunning) == 0)
            var wish = ImageCommit()
            (wish.reference, wish.comment) = ("made:1", "a note")
            wish.changes = ["CMD [\"sh\", \"-c\", \"cat /new; ls /bin/vi\"]", "ENV A=3"]
            let id = try await runtime.commit(worker.id, wish)
            let image = try await runtime.images.resolve("made:1")
            #expect(image.id == id && image.diffIDs.count == 2)
            #expect(image.configuration.env?.sorted() == ["A=3", "B=2", "PATH=/bin"])
            #expect(image.history.last?.comment == "a note")
            var asked = request([])
            (asked.image, asked.spec.image, asked.spec.args) = ("made:1", "made:1", nil)
            asked.standalone = StandaloneContainer()
            try await runtime.create(asked)
            let streams = try await runtime.attach(asked.id, input: false)
            _ = try await runtime.start(asked.id)
            var output: [LogLine.Stream: [UInt8]] = [:]
            for try await (stream, bytes) in streams.output { output[stream, default: []] += bytes }
            #expect(output[.stdout] == Array("more\n".utf8))
            #expect(String(decoding: output[.stderr] ?? [], as: UTF8.self).contains("No such file"))
        }
    }

    @Test func `another command keeps the entrypoint that is there, another entrypoint drops the command`() {
        var container = ImageConfiguration()
        (container.entrypoint, container.cmd) = (["/entry"], ["old"])
        var wish = ImageConfiguration()
        wish.cmd = ["new"]
        #expect(wish.merged(over: container).entrypoint == ["/entry"])
        #expect(wish.merged(over: container).cmd == ["new"])
        (wish.entrypoint, wish.cmd) = (["/other"], nil)
        #expect(wish.merged(over: container).cmd == nil)
    }
}
