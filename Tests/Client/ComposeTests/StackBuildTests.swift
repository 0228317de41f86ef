import BuildPlanning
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

    @Test(arguments: [
        ("{secrets: [a]}", "is not supported"), ("{network: other}", "use default, host or none"),
        ("{dockerfile: a, x-swarmd-builder: b}", "give only one of"),
    ])
    func `a build that would give a wrong result is refused`(build: String, reason: String) throws {
        var project = try load("services: {a: {build: \(build)}}")
        _ = project.takeBuilds(stack: "shop")
        #expect(project.errors.contains { $0.description.contains(reason) })
    }
}
