import SwarmCLI
import SwarmCore
import SwarmModel
import Testing

@Suite struct DefaultLogDriverTests {
    @Test func `one value names a driver and its options`() throws {
        #expect(try DefaultLogDriver.parse("") == nil)
        #expect(try DefaultLogDriver.parse("none") == Driver(name: "none"))
        #expect(
            try DefaultLogDriver.parse(#"json-file,max-size=1m,"labels=a,b""#)
                == Driver(name: "json-file", options: ["max-size": "1m", "labels": "a,b"]))
        #expect(
            try DefaultLogDriver.parse("central,syslog-address=tcp://logs:1")
                == Driver(name: "syslog", options: ["syslog-address": "tcp://logs:1", "syslog-format": "swarm"]))
    }

    @Test(arguments: [
        ("loki", "unknown log driver 'loki'"), (",max-size=1m", "unknown log driver ''"),
        ("local,compress", "write OPTION=VALUE"), ("central,max-size=1m", "unknown log opt 'max-size'"),
        ("local,max-file=0", "max-file cannot be less than 1"), ("none,tag=a", "has no options"),
        ("central,tag={{.Nope}}", "invalid tag"), ("json-file,env-regex=(", "error parsing regexp"),
        ("gelf", "gelf-address is a required parameter"),
    ])
    func `a default that would fail tasks is refused`(text: String, reason: String) {
        let error: SwarmError? = #expect(throws: SwarmError.self) { try DefaultLogDriver.parse(text) }
        #expect(error?.message.contains(reason) == true)
    }
}
