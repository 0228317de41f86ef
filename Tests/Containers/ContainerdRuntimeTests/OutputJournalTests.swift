import Foundation
import Glibc
import LogDrivers
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

/// A pipe's reader is killed at each step of its work, and another takes over.
@Suite(.timeLimit(.minutes(1))) struct OutputJournalTests {
    private let scratch: ScratchDirectory
    private let destination: LogDestination
    private let pipe: OutputPipe

    init() throws {
        scratch = try ScratchDirectory()
        let path = scratch.path + "/stdout"
        mkfifo(path, 0o600)
        // Each file holds two short records.
        destination = LogDestination(
            path: scratch.path + "/log", format: .json(attributes: ["a": Self.padding]),
            retention: LogRetention(bytesMax: 1000, filesMax: 10))
        pipe = OutputPipe(
            OutputPipe.Settings(path: path, containerID: "c", isStandardError: false, log: destination),
            descriptor: try #require(SharedDescriptor(open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC))))
    }

    private static let padding = String(repeating: "x", count: 300)

    private func output(_ text: String) { #expect(FileBytes.write(Array(text.utf8)[...], to: pipe.descriptor.number)) }

    private func linesAfterTakeover() throws -> [String] {
        let pump = LogPump()
        pump.takeOver([pipe], allowsCompression: false)
        let log = try #require(pump.claimLog(of: "c"))
        pump.remove(containerID: "c")
        return LogPieceTests.texts(log.piece(LogOptions(), from: .beginning, bytesMax: 1 << 20))
    }

    @Test(arguments: 0...4, [false, true])
    func `an interrupted write is completed without a duplicate`(written: Int, isTorn: Bool) throws {
        let log = destination.open(allowsCompression: false)
        var journal = try #require(OutputJournal(pipePath: pipe.settings.path))
        var buffer = [UInt8](repeating: 0, count: 100)
        _ = journal.recover(log)
        output("a\n\na\nb\nunfin")
        _ = journal.read(from: pipe.descriptor.number, into: &buffer)
        journal.willWrite(bytes: 7, records: 4, firstTime: 1)
        log.append(.stdout, ["a", "", "a", "b"].prefix(written).map { Array($0.utf8)[...] }, false) {
            journal.willWrite(bytes: 7, records: 4, firstTime: $0)
        }
        if isTorn { scratch.shell("printf torn >>log") }
        output("ished\n")
        #expect(try linesAfterTakeover() == ["a", "", "a", "b", "unfinished"])
        #expect(scratch.shell("cat log* | grep -c torn") == "0")
    }

    @Test(arguments: [false, true])
    func `output that has left the pipe is logged once`(wasWritten: Bool) throws {
        let source = OutputSource(pipe, log: destination.open(allowsCompression: false))
        var buffer = [UInt8](repeating: 0, count: 100)
        _ = source.recover()
        output("one\ntw")
        let count = source.read(into: &buffer) ?? 0
        if wasWritten { source.write(buffer.prefix(count)) }
        output("o\n")
        #expect(try linesAfterTakeover() == ["one", "two"])
    }

    @Test func `the journal frees what is logged, also if a line is always unfinished`() throws {
        let source = OutputSource(pipe, log: .nowhere)
        var buffer = [UInt8](repeating: 0, count: 8192)
        _ = source.recover()
        for _ in 0..<100 {
            output(String(repeating: "x", count: 4000) + "\nrest")
            let count = source.read(into: &buffer) ?? 0
            source.write(buffer.prefix(count))
        }
        #expect(try #require(Int(scratch.shell("du -k stdout.journal | cut -f1"))) <= 128)
        #expect(try linesAfterTakeover() == ["rest"])
    }

    @Test(arguments: ["yes | head -c 99 >stdout.journal", "mkdir stdout.journal", "ln -s /dev/full stdout.journal"])
    func `an unusable journal does not stop the output`(damage: String) throws {
        scratch.shell(damage)
        output("one\n")
        #expect(try linesAfterTakeover() == ["one"])
    }
}
