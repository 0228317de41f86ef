import LogDrivers
import SwarmCore
import Testing

@Suite struct LogOptionTests {
    @Test(
        arguments: [
            ("512", 512), ("100k", 100_000), ("1.5m", 1_500_000), ("10 MB", 10_000_000), ("1GiB", 1_000_000_000),
            ("x", nil), ("-1", nil), ("0", nil), ("1.2.3m", nil), ("1mm", nil), ("99999999999p", nil),
        ] as [(String, Int?)])
    func `sizes are read as Docker reads them`(text: String, bytes: Int?) {
        #expect((try? LogRetention(driver: .jsonFile, options: ["max-size": text]))?.bytesMax == bytes)
    }

    @Test func `the cache options size the buffer of a driver with a collector`() throws {
        let options = ["cache-max-size": "1m", "cache-max-file": "3", "cache-compress": "false"]
        #expect(try LogRetention(driver: .gelf, options: options) == LogRetention(bytesMax: 1_000_000, filesMax: 3))
        #expect(try LogRetention(driver: .jsonFile, options: options) == .standard(for: .jsonFile))
        #expect(!LogOptionCheck.allowsReading(driver: "syslog", options: ["cache-disabled": "true"]))
        #expect(LogOptionCheck.allowsReading(driver: "local", options: ["cache-disabled": "true"]))
    }

    @Test(
        arguments: [
            ("syslog", ["max-size": "1m"], "unknown log opt 'max-size' for syslog log driver"),
            ("syslog", ["syslog-address": "foo"], "syslog-address should be in form proto://address, got foo"),
            ("syslog", ["syslog-address": "tcp://a:99999"], "syslog-address should be in form"),
            ("syslog", ["syslog-facility": "24"], "invalid syslog facility"),
            ("syslog", ["syslog-format": "x"], "Invalid syslog format"),
            ("gelf", [:], "gelf-address is a required parameter"),
            ("gelf", ["gelf-address": "udp://a"], "gelf: please provide gelf-address as proto://host:port"),
            ("gelf", ["gelf-address": "tcp://a:1", "gelf-compression-type": "gzip"], "compression is only supported"),
            ("gelf", ["gelf-address": "udp://a:1", "gelf-compression-level": "10"], "invalid value for gelf-compr"),
            ("fluentd", ["fluentd-address": "udp://a"], "invalid value for fluentd-address"),
            ("fluentd", ["fluentd-async": "yes"], "invalid value for fluentd-async: 'yes': expected true or false"),
            ("fluentd", ["fluentd-retry-wait": "5"], "invalid value for fluentd-retry-wait"),
            ("", ["mode": "x"], "logger: logging mode not supported: x"),
            ("", ["max-buffer-size": "1m"], "logger: max-buffer-size option is only supported with"),
        ] as [(String, [String: String], String)])
    func `an invalid option is rejected`(driver: String, options: [String: String], message: String) {
        let error = #expect(throws: SwarmError.self) { try LogOptionCheck.check(driver: driver, options: options) }
        #expect(error?.message.hasPrefix(message) == true)
    }

    @Test(
        arguments: [
            (.syslog, "", "unixgram:///dev/log"), (.syslog, "udp://logs", "udp://logs:514"),
            (.syslog, "tcp+tls://[::1]:6514", "tls://[::1]:6514"), (.syslog, "unix:///a/b", "unix:///a/b"),
            (.fluentd, "", "tcp://127.0.0.1:24224"), (.fluentd, "logs", "tcp://logs:24224"),
            (.fluentd, ":1", "tcp://127.0.0.1:1"), (.fluentd, "tls://logs:2/", "tls://logs:2"),
        ] as [(LogDriver, String, String)])
    func `addresses have Docker's defaults`(driver: LogDriver, text: String, address: String) throws {
        let collector = try Collector(driver: driver, options: ["\(driver.rawValue)-address": text])
        #expect(collector?.addresses.first?.description == address)
    }

    @Test(
        arguments: [
            ("{{.ImageName}}/{{.Name}}/{{.ID}}", "busybox:latest/web.1/0123456789ab"),
            ("{{.DaemonName}} {{.Hostname}} {{.Command}}", "docker node1 sh -c true"),
            (#"{{index .ContainerLabels "a.b"}}-{{index .ContainerLabels "none"}}"#, "c-"),
            (#"{{index (split .Name ".") 0 | upper}}"#, "WEB"),
            ("{{with .ExtraAttributes nil}}{{.FOO}}{{end}}", "x=y"), ("{{.Nope}}", nil), ("{{", nil),
        ] as [(String, String?)])
    func `a tag is a template`(template: String, tag: String?) {
        #expect((try? LogOrigin.example.tag(["tag": template, "env": "FOO"])) == tag)
    }

    @Test func `labels and variables are selected by name and by pattern`() throws {
        let origin = LogOrigin.example
        #expect(try origin.details(["labels": "a.b,none", "env": "FOO"]) == ["a.b": "c", "FOO": "x=y"])
        #expect(try origin.details(["labels-regex": #"^a\."#, "env-regex": "(?i)^p"]) == ["a.b": "c", "PATH": "/bin"])
        #expect(try origin.details(["tag": "{{.Name}}"]) == ["tag": "web.1"])
        for pattern in ["(", "a{2}", #"\s"#] {
            #expect(throws: SwarmError.self) { try origin.details(["env-regex": pattern]) }
        }
        #expect(throws: SwarmError.self) { try origin.details(["tag": String(repeating: "x", count: 70_000)]) }
    }
}

extension LogOrigin {
    static var example: LogOrigin {
        var origin = LogOrigin(hostname: "node1")
        (origin.containerID, origin.name) = (String(repeating: "0123456789abcdef", count: 4), "web.1")
        (origin.imageID, origin.imageName) = ("sha256:feed", "busybox:latest")
        (origin.arguments, origin.environment) = (["sh", "-c", "true"], ["PATH=/bin", "FOO=x=y"])
        origin.labels = ["a.b": "c", "other": "d"]
        return origin
    }
}
