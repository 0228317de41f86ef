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
}
