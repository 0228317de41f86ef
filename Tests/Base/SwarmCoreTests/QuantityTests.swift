import SwarmCore
import Testing

@Suite struct QuantityTests {
    private func complaint(_ body: () throws -> Void) -> String? {
        do { try body() } catch { return (error as? SwarmError)?.message }
        return nil
    }

    @Test(arguments: [
        ("10s", 10_000_000_000), ("1m30s", 90_000_000_000), ("1.5h", 5_400_000_000_000),
        ("100ms", 100_000_000),
        ("0", 0), ("-1s", -1_000_000_000), ("2160h", 7_776_000_000_000_000), (".5s", 500_000_000),
    ])
    func `durations are Go's`(_ text: String, _ expected: Int64) throws {
        #expect(try GoDuration.parse(text) == expected)
    }

    @Test(arguments: [
        ("5", "time: missing unit in duration \"5\""), ("", "time: invalid duration \"\""),
        ("5x", "time: unknown unit \"x\" in duration \"5x\""), ("abc", "time: invalid duration \"abc\""),
    ])
    func `bad durations are refused in Go's words`(_ text: String, _ expected: String) {
        #expect(complaint { _ = try GoDuration.parse(text) } == expected)
    }

    @Test(arguments: [
        (7_776_000_000_000_000, "2160h0m0s"), (90_000_000_000, "1m30s"), (1_500_000_000, "1.5s"),
        (5_000_000, "5ms"), (0, "0s"),
    ])
    func `durations print as Go prints them`(_ nanoseconds: Int64, _ expected: String) {
        #expect(GoDuration.format(nanoseconds) == expected)
    }

    @Test(arguments: [
        ("100", 100), ("1k", 1024), ("512m", 536_870_912), ("1.5GiB", 1_610_612_736), ("2gb", 2_147_483_648),
        ("1b", 1),
    ])
    func `sizes are multiples of 1024`(_ text: String, _ expected: Int64) throws {
        #expect(try ByteCount.flag.parse(text) == expected)
    }

    @Test func `bad sizes are refused`() {
        #expect(complaint { _ = try ByteCount.flag.parse("x") } == "invalid size: 'x'")
        #expect(complaint { _ = try ByteCount.flag.parse("1x") } == "invalid suffix: 'x'")
        #expect(complaint { _ = try ByteCount.flag.parse("-1") } == "invalid size: '-1'")
    }

    @Test func `the notations of durations differ`() {
        func parsed(_ text: String) -> [Int64?] {
            [GoDuration.Notation.option, .stackFile, .composeSpecification].map { try? GoDuration.parse(text, as: $0) }
        }
        #expect(parsed("1.5ns") == [2, 1, 1])
        #expect(parsed(".s") == [0, nil, nil])
        #expect(parsed("1d") == [nil, nil, 86_400_000_000_000])
    }

    @Test func `the notations of sizes differ`() {
        func parsed(_ text: String) -> [Int64?] {
            [ByteCount.flag, .composeFile, .logOption].map { try? $0.parse(text) }
        }
        #expect(parsed("1 KiB") == [1024, 1024, 1000])
        #expect(parsed("1ki") == [nil, 1024, 1000])
        #expect(parsed("1e3") == [nil, 1000, nil])
        #expect(parsed("1.5") == [1, 1, 2])
        #expect(complaint { _ = try ByteCount.logOption.parse("1x") } == "invalid size: '1x'")
    }
}
