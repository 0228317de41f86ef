import BuildPlanning
import Foundation
import SwarmCore
import SwiftProtobuf
import Testing

@testable import BuildKitAPI

struct FileTransferTests {
    private static let (folder, link): (UInt32, UInt32) = (1 << 31 | 0o755, 1 << 27 | 0o777)
    private let endOfList = WirePacket()

    private func entry(_ path: String, mode: UInt32 = 0o644, size: Int64 = 0, target: String = "") -> WirePacket {
        .with {
            $0.entry = .with {
                ($0.path, $0.mode, $0.size, $0.target) = (Data(path.utf8), mode, size, Data(target.utf8))
            }
        }
    }

    private func data(_ id: UInt32, _ text: String = "") -> WirePacket {
        .with { ($0.kind, $0.id, $0.data) = (.data, id, Data(text.utf8)) }
    }

    private func play(_ packets: [WirePacket]) throws -> (wanted: [UInt32], events: [ContextEvent], isComplete: Bool) {
        var (transfer, wanted, events): (FileTransfer, [UInt32], [ContextEvent]) = (FileTransfer(), [], [])
        for packet in packets {
            wanted += try transfer.receive(packet) ?? []
            events += transfer.takeBatch() ?? []
        }
        return (wanted, events, transfer.isComplete)
    }

    private func files(_ packets: [WirePacket]) throws -> SmallFiles {
        var files = SmallFiles()
        try files.receive(play(packets).events)
        return files
    }

    @Test func `IDs count all entries, and only files with data are asked for`() throws {
        let list = [
            entry("d", mode: Self.folder), entry("d/a", size: 2), entry("empty"), entry("pipe", mode: 1 << 25),
            entry("soft", mode: Self.link, size: 3, target: "d/a"), entry("z", size: 1), endOfList,
        ]
        #expect(try play(list).wanted == [1, 5])
        #expect(try !play(list + [data(5, "z"), data(5)]).isComplete)
        let read = try files(list + [data(1, "a"), data(5, "z"), data(1, "b"), data(5), data(1)])
        #expect(try ["soft", "z", "empty", "pipe"].map { try read.text($0, maximumBytes: 9) } == ["ab", "z", "", nil])
    }

    @Test func `a hard link comes after its file, or is fetched if the file is left out`() throws {
        let played = try play([
            entry("a", mode: 1 << 23 | 0o755, size: 1), entry("b", size: 1, target: "a"), entry("c", target: "ignored"),
            endOfList, data(0, "x"), data(0), data(2, "y"), data(2),
        ])
        var hardLink = TarEntry(name: "b", kind: .hardLink)
        hardLink.target = "a"
        #expect(played.wanted == [0, 2] && played.events.last == .entry(hardLink))
        #expect(played.events.first == .open(file: 0, TarEntry(name: "a", kind: .file, mode: 0o4755, sizeBytes: 1)))
    }

    @Test func `a file that the client cannot read does not become an empty one`() {
        let error = #expect(throws: SwarmError.self) { try play([entry("key", size: 9), endOfList, data(0)]) }
        #expect(error?.message.contains(#""key""#) == true)
    }

    @Test func `what is out of order or over a limit is refused`() {
        let many = (0...FileTransfer.openFilesMax).map(UInt32.init)
        let refused: [[WirePacket]] = [
            [entry("a", size: 1), data(0, "x")], [entry("a", size: 1), endOfList, data(1, "x")],
            [endOfList, entry("a")], [entry("a", size: -1)], [entry("a", size: 2 << 30), entry("b", size: 1)],
            [entry("a", size: 1), entry("b", size: 1), endOfList, data(0, "x"), data(0), data(0, "x")],
            many.map { entry("\($0)", size: 1) } + [endOfList] + many.map { data($0, "x") },
        ]
        for packets in refused { #expect(throws: SwarmError.self) { try play(packets) } }
    }

    @Test func `links are followed within the folder, and a broken one is noticed`() throws {
        let read = try files([
            entry("Dockerfile", mode: Self.link, target: "/to/file"), entry("loop", mode: Self.link, target: "loop"),
            entry("out", mode: Self.link, target: "../x"), entry("real", mode: Self.folder),
            entry("real/file", size: 4), entry("to", mode: Self.link, target: "./real"), endOfList, data(4, "FROM"),
            data(4),
        ])
        #expect(try read.text("Dockerfile", maximumBytes: 4) == "FROM")
        #expect(throws: SwarmError.self) { try read.text("Dockerfile", maximumBytes: 3) }
        #expect(["Dockerfile", "loop", "out", "missing"].map(read.isBrokenLink) == [false, true, true, false])
    }

    @Test func `data reaches only open files, whatever is sent`() {
        for seed in 0..<500 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            var (transfer, open): (FileTransfer, Set<UInt32>) = (FileTransfer(), [])
            let list = (0..<3).map { entry("\($0)", size: .random(in: 0...1, using: &random)) } + [endOfList]
            let pieces = (0..<12).map { _ in
                data(.random(in: 0...3, using: &random), Bool.random(using: &random) ? "x" : "")
            }
            for packet in list + pieces where !transfer.isComplete { _ = try? transfer.receive(packet) }
            for event in transfer.takeBatch() ?? [] {
                switch event {
                case .open(let file, _): #expect(open.insert(file).inserted, "seed \(seed)")
                case .data(let file, _): #expect(open.contains(file), "seed \(seed)")
                case .close(let file): #expect(open.remove(file) != nil, "seed \(seed)")
                case .entry: break
                }
            }
            #expect(open.isEmpty, "seed \(seed)")
        }
    }
}
