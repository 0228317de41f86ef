import APITypes
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct PullWatchTests {
    private func pull(_ node: String, bytes: Int64) -> NodePull {
        var progress = ImagePullProgress()
        (progress.bytes, progress.totalBytes, progress.extractedLayers, progress.layers) = (bytes, 1000, 1, 3)
        return NodePull(node: node, image: "example.com:5000/team/app:1@sha256:abc", progress: progress)
    }

    @Test func `an image's line follows its slowest node, and is cleared at the end`() {
        var watch = PullWatch(stack: "shop")
        watch.update([pull("a", bytes: 900), pull("b", bytes: 379)], isTerminal: true)
        #expect(watch.lines == [ProgressLine("pull 0", "pulling app:1 on b: 37% of 1kB (slowest of 2 nodes)")])
        watch.update([pull("b", bytes: 1000)], isTerminal: true)
        #expect(watch.lines == [ProgressLine("pull 0", "pulling app:1 on b: 1/3 layers extracted")])
        watch.update([], isTerminal: true)
        #expect(watch.lines == [ProgressLine("pull 0", "")])
    }

    @Test func `a log gets a line for every tenth`() {
        var (watch, display, log) = (PullWatch(stack: "shop"), ProgressDisplay(isTerminal: false, columns: 80), "")
        for bytes in Int64(0)..<1000 {
            watch.update([pull("a", bytes: bytes)], isTerminal: false)
            log += display.show(watch.lines).text
        }
        let expected: [String] = (0..<10).map { "pulling app:1 on a: \($0 * 10)% of 1kB\n" }
        #expect(log == expected.joined())
    }
}
