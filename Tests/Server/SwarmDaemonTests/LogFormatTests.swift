import LogGathering
import NIOCore
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

@Suite struct LogFormatTests {
    private func head(_ attributes: [String: String]) -> String {
        LogFormat(showsTime: false, showsDetails: true, attributes: attributes)
            .head(LogLine(time: .zero, stream: .stdout, text: []), of: nil)
    }

    @Test func `details are escaped and in order`() {
        #expect(head(["A": "1 2", "z": "a,b", "l": "="]) == "A=1+2,l=%3D,z=a%2Cb ")
        #expect(head([:]) == " ")
    }

    @Test func `a task's long line is one frame, whatever arrives between its fragments`() {
        func line(_ text: String, task: ObjectID, isPartial: Bool = false) -> GatheredLine {
            let line = LogLine(time: .zero, stream: .stdout, text: Array(text.utf8), isPartial: isPartial)
            return GatheredLine(line, task: task, service: "s", node: "n")
        }
        func texts(_ frames: ByteBuffer) -> [String] {
            var (frames, texts) = (frames, [String]())
            while let header = frames.readInteger(as: UInt64.self),
                let text = frames.readString(length: Int(header & 0xFFFF_FFFF))
            {
                texts.append(text)
            }
            return texts
        }
        let framer = TaskLogFramer(showsTime: false, showsDetails: false, hasTerminal: false)
        let fragment = String(repeating: "x", count: 16_384)
        #expect(texts(framer.frames([line(fragment, task: "a", isPartial: true), line("b", task: "b")])) == ["b\n"])
        let rest = [line("end", task: "a"), line(fragment, task: "b", isPartial: true)]
        #expect(texts(framer.frames(rest)) == [fragment + "end\n"])
        #expect(texts(framer.unfinishedFrames()) == [fragment + "\n"])
    }
}
