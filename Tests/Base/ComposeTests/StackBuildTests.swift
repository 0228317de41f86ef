import BuildPlanning
import SwarmModel
import Testing

@testable import Compose

struct StackBuildTests {
    @Test func `a service without an image is named after its stack, and moves no tag`() throws {
        var project = try load(
            """
            services:
              Web: {build: {context: web, target: app, args: [A=1, B, C]}}
              api: {build: ., image: shop/api:2}
              db: {image: postgres}
            """, environment: ["B": "2"])
        let builds = project.takeBuilds(stack: "shop").builds
        #expect(builds.map(\.options.names) == [["shop_web"], ["shop/api:2"]])
        #expect(builds.map(\.context) == ["web", "."])
        #expect(builds[0].options.arguments == ["A": "1", "B": "2"])
        #expect(builds.allSatisfy { !$0.options.movesTags && $0.options.stack == "shop" })
        #expect(project.errors.isEmpty)
    }

    @Test func `the context of an included file starts at that file`() throws {
        var project = try load("include: [sub/a.yml]", files: ["/p/sub/a.yml": "services: {a: {build: src}}"])
        #expect(project.takeBuilds(stack: "shop").builds.map(\.context) == ["/p/sub/src"])
    }

    private static let withSecrets = """
        services:
          a:
            image: a
            build: {secrets: [npm, both, {source: token, target: api, mode: 0400}]}
            secrets: [both]
          b: {profiles: [other], build: {secrets: [idle]}}
        secrets:
          npm: {file: npmrc}
          token: {environment: TOKEN}
          both: {environment: BOTH}
          idle: {environment: IDLE}
        """

    @Test func `a build gets its secrets from files and variables`() throws {
        var project = try load(Self.withSecrets, environment: ["TOKEN": " t\n", "BOTH": "b"])
        let (builds, warnings) = project.takeBuilds(stack: "shop", from: FilesInMemory(["/p/npmrc": "n\r\n"]))
        let expected = ["npm": "n\r\n", "api": " t\n", "both": "b"].mapValues { Array($0.utf8) }
        #expect(builds.map(\.options.secrets.values) == [expected])
        #expect(builds.map(\.secretFiles) == [["npm": "/p/npmrc"]])
        #expect(warnings.map(\.path) == ["services.a.build.secrets.2.mode"] && project.errors.isEmpty)
    }

    @Test func `a build in Docker's dialect keeps its secrets`() throws {
        let files = FilesInMemory([
            "/p/s.yml": "services: {a: {build: {secrets: [key]}}}\nsecrets: {key: {file: key}}", "/p/key": "k",
        ])
        var options = StackOptions(dialect: .docker, workingDirectory: "/p")
        options.builds = true
        var project = try StackLoader.load(["s.yml"], options, from: files)
        #expect(project.takeBuilds(stack: "shop", from: files).builds.map(\.secretFiles) == [["key": "/p/key"]])
    }

    @Test func `a secret that only builds use is neither stored nor needed for a deployment`() throws {
        let project = try load(Self.withSecrets, environment: ["BOTH": "b"])
        #expect(try project.specs(stack: "shop", from: FilesInMemory()).secrets.map(\.name) == ["shop_both"])
    }

    @Test(arguments: [
        ("{secrets: [a]}", "undefined secret"), ("{secrets: [outer]}", "Give it `file` or `environment`"),
        ("{secrets: [unset]}", "UNSET of secret"), ("{secrets: [lost]}", "no such file"),
        ("{ssh: [a]}", "is not supported"), ("{network: 'container:a'}", "name a network, host or none"),
        ("{dockerfile: a, x-swarmd-builder: b}", "give only one of"),
    ])
    func `a build that would give a wrong result is refused`(build: String, reason: String) throws {
        var project = try load(
            """
            services: {a: {build: \(build)}}
            secrets: {outer: {external: true}, unset: {environment: UNSET}, lost: {file: lost}}
            """)
        _ = project.takeBuilds(stack: "shop")
        #expect(project.errors.contains { $0.description.contains(reason) })
    }
}
