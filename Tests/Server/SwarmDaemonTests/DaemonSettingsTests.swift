import SwarmCore
import Testing

@testable import SwarmDaemon

@Suite struct DaemonSettingsTests {
    private func parse(
        _ arguments: [String] = [], environment: [String: String] = [:], file: String? = nil
    ) throws -> DaemonConfiguration {
        try DaemonConfiguration(arguments: arguments, environment: environment, fileText: file)
    }

    @Test func `help lists every setting once and fits a terminal`() {
        let lines = SettingsHelp.usage.split(separator: "\n")
        for setting in DaemonSettings.all { #expect(lines.count { $0.hasPrefix("  --\(setting.name) ") } == 1) }
        #expect(lines.allSatisfy { $0.count <= 100 })
    }

    @Test func `each documented default is accepted and is the real default`() throws {
        for setting in DaemonSettings.all {
            guard let text = setting.defaultText, !text.hasPrefix("$") else { continue }
            #expect(try parse(["--\(setting.name)=\(text)"]) == parse(), "\(setting.name)")
        }
    }

    @Test func `commands have no variable`() throws {
        #expect(try parse(["--remove-everything"]).removesEverything)
        #expect(throws: SwarmError.self) { try parse(environment: ["SWARMD_REMOVE_EVERYTHING": "1"]) }
        #expect(throws: SwarmError.self) { try parse(file: "SWARMD_STOP_CONTAINERS=1") }
    }

    @Test func `a file saved on Windows reads the same`() throws {
        let file = "# settings\nSWARMD_LABEL=a=1\nSWARMD_LABEL=b=2\n"
        #expect(try parse(file: "\u{feff}" + file.replacing("\n", with: "\r\n")).labels == ["a=1", "b=2"])
    }

    private func parse(latin1 text: String, inUse: [String] = []) throws -> DaemonConfiguration {
        let file = SettingsFile(text.unicodeScalars.map { UInt8($0.value) })
        return try DaemonConfiguration(arguments: [], environment: [:], file: file) { inUse.contains($0) }
    }

    @Test func `quotes and comments are not part of a value, also after systemd has read the file`() throws {
        let file = "SWARMD_LABEL=\"a=1\"\nSWARMD_LABEL=b=2 \nSWARMD_LOG_LEVEL=debug # for now\n"
        let configuration = try parse(environment: ["SWARMD_LOG_LEVEL": "debug # for now"], file: file)
        #expect(configuration.labels == ["a=1", "b=2"] && configuration.warnings == [])
        #expect(try configuration == parse(["--label=a=1", "--label=b=2", "--log-level=debug"]))
        #expect(try parse(file: "SWARMD_HOST=unix:///a,\\\n  unix:///b").hosts == ["unix:///a", "unix:///b"])
    }

    @Test func `an error comes with the warning that explains it`() {
        let error = #expect(throws: SwarmError.self) { try parse(file: "\nSWARMD_HOST=\"unix:///a") }
        #expect(error?.message.contains("swarmd.env, line 2: SWARMD_HOST: the quotes") == true)
    }

    @Test func `a file that an older release started with still starts`() throws {
        let literal = try parse(file: "SWARMD_LABEL=a # b=c")
        #expect(literal.labels == ["a # b=c"] && literal.warnings.count == 1)
        let ignored = try parse(latin1: "# é\nSWARMD_LABEL=a=1\nSWARMD_LABEL=b=é\nSWARMD_NOPE=1\n")
        #expect(ignored.labels == ["a=1"] && ignored.warnings.count == 2)
    }

    @Test(arguments: [
        ("SWARMD_DATA_DIR=/d ", ["/d "], "/d "), ("SWARMD_DATA_DIR=/d ", ["/var/lib/swarmd"], "/d"),
        ("SWARMD_DATA_DIR=/d # é", ["/var/lib/swarmd"], "/var/lib/swarmd"),
        ("SWARMD_DATA_DIR=/d # é", ["/var/lib/swarmd", "/d"], "/d"),
    ])
    func `a node stays with the data that an older release stored`(line: String, inUse: [String], path: String) throws {
        let configuration = try parse(latin1: line, inUse: inUse)
        #expect(configuration.dataDirectory == path && configuration.warnings.isEmpty == (path == "/d"))
    }
}
