import SwarmCore
import SwarmModel
import Testing

@testable import VolumeEngines

@Suite struct DumpTests {
    private func isEmpty(_ hex: String) -> Bool {
        let digits = hex.compactMap(\.hexDigitValue)
        var content = DumpContent()
        for index in stride(from: 0, to: digits.count, by: 2) {
            content.append([UInt8(digits[index] * 16 + digits[index + 1])])
        }
        return content.isEmpty
    }

    /// The streams are from gzip, zstd, xz, bzip2 and lz4.
    @Test func `a compressed stream of nothing is empty, and one of a single byte is not`() {
        let empty = [
            "", "0a", "1f8b080888513d6b0003656d7074790003000000000000000000",
            "1f8b080000000000000303000000000000000000",
            "28b52ffd240001000099e9d851",
            "28b52ffd2000010000",
            "fd377a585a000004e6d6b446000000001cdf44211fb6f37d010000000004595a",
            "425a683917724538509000000000",
            "04224d186440a700000000055dcc02",
            "02214c18",
        ]
        let full = [
            "61", "1f8b08", "1f8b08000000000000034b040043beb7e8010000001f8b080000000000000303000000000000000000",
            "1f8b08000000000000034b040043beb7e801000000",
            "28b52ffd0458090000615b6e8ca9",
            "28b52ffd005809000061",
            "425a683931415926535919939b6b00000001002000200021184682ee48a70a120332736d60",
            "04224d186440a701000080610000000056740d55",
            "02214c18020000001061",
        ]
        #expect(empty.filter { !isEmpty($0) } == [])
        #expect(full.filter(isEmpty) == [])
    }

    @Test(
        arguments: [
            ([1000, 1000, 100, 100], ["0"]), ([1000, 101, 101], ["0"]), ([1000, 50, 2, 2, 2], ["2"]),
            ([1000, 50, 50, 900, 900], ["1", "2"]), ([10, 1000, 1000], ["0"]),
        ] as [([Int64], [String])])
    func `retention keeps the last dump before each tenfold shrink`(sizes: [Int64], expired: [String]) throws {
        let all = sizes.enumerated().map { index, size in
            var dump = ResticSnapshot(
                id: "\(index)", time: Timestamp(nanoseconds: Int64(index)), host: "a", tags: ResticSnapshot.dumpTags)
            dump.dumpBytes = size
            return dump
        }
        let rule = RetentionRule(subject: [], series: [], host: "a", keep: try #require(BackupRetention("2")))
        #expect(rule.expired(among: all, sparing: []).map(\.id) == expired)
    }
}
