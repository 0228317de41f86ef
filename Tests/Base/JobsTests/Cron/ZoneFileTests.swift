import Foundation
import SwarmCore
import Testing

@testable import Jobs

@Suite struct ZoneFileTests {
    @Test func `every zone of the system can be read, and stays small`() throws {
        let table = String(decoding: try zoneFile("zone1970.tab"), as: UTF8.self)
        let names = table.split(separator: "\n").filter { !$0.hasPrefix("#") }.map { $0.split(separator: "\t")[2] }
        #expect(names.count > 200)
        for name in names.map(String.init) {
            #expect(ZoneRules.isValid(name: name))
            let rules = try zone(name)
            #expect(try PackedValue(rules).bytes.count < 4096, "\(name)")
            #expect(try PackedValue(rules).decode(ZoneRules.self).value == rules)
        }
    }

    @Test(arguments: [
        ("AEST-10AEDT,M10.1.0,M4.1.0/3", "2040-01-01T00:00:00Z", 11.0, "2040-03-31T16:00:00Z"),
        ("IST-1GMT0,M10.5.0,M3.5.0/1", "2040-01-01T00:00:00Z", 0, "2040-03-25T01:00:00Z"),
        ("<-02>2<-01>,M3.5.0/-1,M10.5.0/0", "2040-01-01T00:00:00Z", -2, "2040-03-25T01:00:00Z"),
        ("<+0330>-3:30<+0430>,J79/24,J263/24", "2040-06-01T00:00:00Z", 4.5, "2040-09-20T19:30:00Z"),
        ("EST5EDT,0/0,J365/25", "2040-01-01T05:00:00Z", -4, "2041-01-01T05:00:00Z"),
    ])
    func `a footer gives the offset and its end`(footer: String, at: String, hours: Double, end: String) throws {
        let period = try #require(try YearlyRuleParser.parse(footer)).period(at: time(at).seconds)
        #expect(period.offset == Int64(hours * 3600) && period.end == time(end).seconds)
    }

    @Test func `a truncated file is refused, and a changed byte never traps`() throws {
        let (bytes, now) = (try zoneFile("Europe/Berlin"), time("2025-01-01T00:00:00Z"))
        for length in bytes.indices {
            #expect(throws: SwarmError.self) { try ZoneFile.rules(named: "X", in: Array(bytes[..<length]), now: now) }
            var changed = bytes
            changed[length] ^= 0x85
            guard let rules = try? ZoneFile.rules(named: "X", in: changed, now: now) else { continue }
            #expect(try Schedule("@daily", in: rules).next(after: now) ?? now > now)
        }
    }

    @Test(arguments: ["../etc/passwd", "/etc/localtime", "localtime", "right/UTC", "Europe//Berlin", "Europe/..", ""])
    func `a name that is no zone's is never a path`(name: String) { #expect(!ZoneRules.isValid(name: name)) }
}
