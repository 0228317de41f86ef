import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

struct PersistedFileTests {
    private let label = "com.swarmd.persist.file"

    private func file(_ text: String) -> PersistedFile {
        PersistedFile(content: Array(text.utf8), mode: 0o600, uid: 0, gid: 0)
    }

    @Test(arguments: [1, 511, 512, 513, PersistedFile.maximumBytes])
    func `a file fits a resource and returns from its archive unchanged`(size: Int) throws {
        var generator = SeededGenerator(seed: UInt64(size))
        let bytes = (0..<size).map { _ in UInt8.random(in: 0 ... .max, using: &generator) }
        let file = PersistedFile(content: bytes, mode: 0o4640, uid: 1000, gid: .max)
        try CustomResourceSpec(name: "service", file).validate()
        let archive = try file.archive(at: String(repeating: "/folder", count: 500), modified: .init(nanoseconds: 0))
        #expect(archive.count <= PersistedFile.maximumArchiveBytes)
        #expect(try PersistedFile(archive: archive) == PersistedFile(content: bytes, mode: 0o640, uid: 1000, gid: .max))
    }

    @Test func `a file beyond the limit and a truncated archive are refused`() throws {
        let large = file(String(repeating: "x", count: PersistedFile.maximumBytes + 1))
        #expect(throws: PersistedFile.tooLarge) { try large.validate() }
        let archive = try file("content").archive(at: "/a", modified: .init(nanoseconds: 0))
        #expect(throws: SwarmError.self) { try PersistedFile(archive: Array(archive.prefix(515))) }
        #expect(throws: SwarmError.self) { try PersistedFile(archive: []) }
    }

    @Test(arguments: ["", "a", "/", "/a/", "/a//b", "/a/../b", "/./a", "/a\0"])
    func `the option refuses what is not a plain absolute path`(path: String) {
        var spec = ServiceSpec()
        spec.labels = [label: path]
        #expect(throws: SwarmError.self) { try OptionValidation.check(spec, stored: []) }
    }

    @Test func `the option refuses a second replica`() throws {
        var spec = ServiceSpec()
        spec.labels = [label: "/data/acme.json"]
        try OptionValidation.check(spec, stored: [])
        var scaled = spec
        scaled.mode.replicated = .init(replicas: 2)
        #expect(throws: SwarmError.self) { try OptionValidation.check(scaled, stored: [spec]) }
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `saves are spaced, see only settled files, and reach the last state`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var schedule = SaveSchedule()
        var (stamp, previous, saved): (SaveSchedule.Stamp?, SaveSchedule.Stamp?, SaveSchedule.Stamp?)
        var lastAttempt = -100
        for second in 0..<220 {
            let isQuiet = second >= 200
            if second == 200 || !isQuiet && Int.random(in: 0..<3, using: &generator) == 0 {
                let size = isQuiet ? 1 : Int64.random(in: 0...2, using: &generator)
                stamp = .init(sizeBytes: size, mode: 0o600, modified: .init(nanoseconds: Int64(second)))
            }
            defer { previous = stamp }
            guard schedule.observe(stamp, at: .zero + .seconds(second)), let stamp else { continue }
            #expect(stamp == previous && stamp != saved && stamp.sizeBytes > 0 && second - lastAttempt >= 5)
            lastAttempt = second
            guard isQuiet || Bool.random(using: &generator) else { continue }
            schedule.didSave(stamp)
            saved = stamp
        }
        #expect(saved == stamp)
    }
}
