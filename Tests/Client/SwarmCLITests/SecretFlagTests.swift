import BuildPlanning
import FoundationEssentials
import SwarmCore
import Testing

@testable import SwarmCLI

struct SecretFlagTests {
    private let environment = ["TOKEN": "value"]

    @Test func `every form of buildx names its source`() throws {
        let forms: [String: SecretFlag.Source] = [
            "id=a,src=f": .file("f"), "ID=a,Source=f,type=file": .file("f"), #"id=a,"src=f,g""#: .file("f,g"),
            "id=a,env=E": .variable("E"), "type=env,id=a,src=E": .variable("E"), "id=a,src=f,env=E": .variable("E"),
            "id=TOKEN": .variable("TOKEN"), "type=env,id=TOKEN": .variable("TOKEN"), "id=.npmrc": .file(".npmrc"),
        ]
        for (text, source) in forms { #expect(try SecretFlag(text, environment: environment).source == source) }
    }

    @Test(arguments: ["", "hunter2", "src=hunter2", "id=a,value=hunter2", "id=a,type=hunter2"])
    func `a wrong flag is refused without its values`(text: String) {
        let error = #expect(throws: SwarmError.self) { try SecretFlag(text, environment: environment) }
        #expect(error?.description.contains("hunter2") == false)
    }

    @Test func `a variable that is not set gives an empty secret and a warning`() throws {
        var build = BuildClient(context: ".", options: BuildOptions())
        try SecretFlag("id=a,env=UNSET", environment: environment).add(to: &build, environment: environment)
        #expect(build.options.secrets.values == ["a": []] && build.warnings.count == 1)
    }

    @Test func `a file keeps its bytes, and stays out of the context`() throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let bytes: [UInt8] = [0xef, 0xbb, 0xbf, 0xff, 0, 0x0d, 0x0a]
        try Data(bytes).write(to: folder.appendingPathComponent("key"))
        var build = BuildClient(context: folder.path, options: BuildOptions())
        try SecretFlag("id=a,src=\(folder.path)/./key", environment: [:]).add(to: &build, environment: [:])
        #expect(build.options.secrets.values == ["a": bytes])
        #expect(try build.contextSecrets(architecture: "amd64").omitted == ["key"])
        try FileManager.default.createSymbolicLink(atPath: folder.path + "/link", withDestinationPath: "key")
        (build.secretFiles, build.privateFiles) = (
            [:], [folder.path + "/link", folder.path + "/missing", "/etc/passwd"]
        )
        #expect(try build.contextSecrets(architecture: "amd64").omitted == ["key", "link"])
        try Data("FROM scratch\nCOPY link /\n".utf8).write(to: folder.appendingPathComponent("Containerfile"))
        #expect(try build.contextSecrets(architecture: "amd64").omitted.isEmpty)
    }
}
