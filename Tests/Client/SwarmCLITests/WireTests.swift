import SwarmCLI
import SwarmClient
import SwarmCore
import Testing

@Suite struct ProgressDisplayTests {
    @Test func `without a terminal only changes are written`() {
        var display = ProgressDisplay(isTerminal: false, columns: 80)
        let lines = [
            ProgressLine("overall", "overall progress: 0 out of 1 tasks"),
            ProgressLine("1/1", "1/1: starting  [=======>  ]"),
        ]
        #expect(display.show(lines).text == "overall progress: 0 out of 1 tasks\n1/1: starting\n")
        #expect(display.show(lines).text == "")
        #expect(display.show([ProgressLine("1/1", "1/1: running   [=========>]")]).text == "1/1: running\n")
    }

    @Test func `on a terminal all lines are drawn anew in place`() {
        var display = ProgressDisplay(isTerminal: true, columns: 80)
        #expect(
            display.show([ProgressLine("a", "one"), ProgressLine("b", "two")]).text == "one\u{1b}[K\ntwo\u{1b}[K\n"
        )
        #expect(display.show([ProgressLine("a", "ONE")]).text == "\u{1b}[2AONE\u{1b}[K\ntwo\u{1b}[K\n")
    }
}

@Suite struct WireTests {
    @Test func `frames are found however the stream is cut`() {
        let bytes: [UInt8] = [1, 0, 0, 0, 0, 0, 0, 3, 0x61, 0x62, 0x0a, 2, 0, 0, 0, 0, 0, 0, 1, 0x65]
        for cut in 0...bytes.count {
            var splitter = FrameSplitter()
            let frames =
                splitter.frames(adding: Array(bytes[..<cut])) + splitter.frames(adding: Array(bytes[cut...]))
            #expect(
                frames == [
                    .init(stream: .stdout, bytes: [0x61, 0x62, 0x0a]), .init(stream: .stderr, bytes: [0x65]),
                ])
        }
    }

    @Test func `lines are found however the stream is cut`() {
        let bytes = Array("{\"a\":1}\r\n{}\nrest".utf8)
        for cut in 0...bytes.count {
            var splitter = LineSplitter()
            let lines =
                splitter.lines(adding: Array(bytes[..<cut])) + splitter.lines(adding: Array(bytes[cut...]))
            #expect(lines.map { String(decoding: $0, as: UTF8.self) } == ["{\"a\":1}", "{}"])
            #expect(String(decoding: splitter.remainder(), as: UTF8.self) == "rest")
        }
    }

    @Test func `hosts are read and others refused`() throws {
        #expect(try EngineHost("unix:///run/swarmd.sock").transport == .unix(path: "/run/swarmd.sock"))
        #expect(try EngineHost("tcp://10.0.0.1").transport == .tcp(host: "10.0.0.1", port: 2375))
        #expect(try EngineHost("http://h:80/").transport == .tcp(host: "h", port: 80))
        for text in ["", "swarmd.sock", "unix://relative", "ftp://h", "tcp://h:99999"] {
            #expect(throws: SwarmError.self) { try EngineHost(text) }
        }
    }

    @Test func `refusals keep the daemon's words`() {
        let error = EngineRefusal.error(status: 404, body: Array(#"{"message":"service x not found"}"#.utf8))
        #expect(error.code == .notFound)
        #expect(error.message == "Error response from daemon: service x not found")
        #expect(EngineRefusal.error(status: 500, body: []).message.contains("status 500"))
    }
}
