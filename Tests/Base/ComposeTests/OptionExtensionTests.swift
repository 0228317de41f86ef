import SwarmModel
import Testing

@testable import Compose

@Suite struct OptionExtensionTests {
    private func file(_ keys: String) -> String { "services: {a: {image: x, \(keys)}}" }

    private func options(_ text: String) throws -> [String: String]? {
        try specs(text).services.first?.spec.options.labels
    }

    @Test func `nested and dotted keys become labels, and lists are joined`() throws {
        let text = file(
            "x-swarmd: {container: {privileged: true, devices: [/dev/a, '/dev/b:r']}, restart.max-delay: 1m}")
        let expected = [
            "com.swarmd.container.privileged": "true", "com.swarmd.container.devices": "/dev/a,/dev/b:r",
            "com.swarmd.restart.max-delay": "1m",
        ]
        #expect(try options(text) == expected)
        let printed = try load(text).rendered
        #expect(!printed.contains("x-swarmd"))
        #expect(try specs(printed, .docker).services.first?.spec.options.labels == expected)
    }

    @Test func `the key runtime becomes a label, unless it is empty`() throws {
        #expect(try options(file("runtime: runsc")) == ["com.swarmd.container.runtime": "runsc"])
        #expect(try options(file("runtime: ''")) == nil)
    }

    @Test func `a service with outside addresses needs no image and has no replicas`() throws {
        let spec = try #require(
            try specs("services: {db: {x-swarmd: {external: {addresses: [192.0.2.5, 192.0.2.6]}}}}").services.first
        ).spec
        #expect(spec.isExternal && spec.replicas == 0 && spec.taskTemplate.containerSpec?.image == nil)
    }

    @Test func `variables are substituted, and a later file overrides an earlier one`() throws {
        let project = try load(
            file("x-swarmd: {container: {shm-size: 1g, privileged: true}}"), environment: ["SIZE": "2g"],
            files: ["/p/more.yml": file("x-swarmd: {container: {shm-size: '${SIZE}'}}")],
            names: ["stack.yml", "more.yml"])
        let labels = project.document["services"]?["a"]?["deploy"]?["labels"]
        #expect(labels?["com.swarmd.container.shm-size"]?.string == "2g")
        #expect(labels?["com.swarmd.container.privileged"]?.string == "true")
    }

    @Test(arguments: [
        ("x-swarmd: {container: {shm_size: 1g}}", "is not an option; the nearest one is container.shm-size"),
        ("x-swarmd: {privileged: true}", "is not an option; the nearest one is container.privileged"),
        ("x-swarmd: {container: {shm-size: big}}", "x-swarmd.container.shm-size: must be a size"),
        ("x-swarmd: {container: {privileged: [true]}}", "must be true or false"),
        ("runtime: a, x-swarmd: {container: {runtime: b}}", "is b, but com.swarmd.container.runtime is a"),
        ("x-swarmd: [a]", "must be a mapping, not a list"),
        ("deploy: {x-swarmd: {}}", "belongs on the service, not under deploy"),
        (
            "x-swarmd: {restart: {max-delay: 1m}}, deploy: {labels: [com.swarmd.restart.max-delay=2m]}",
            "is 1m, but com.swarmd.restart.max-delay is 2m at stack.yml:1:"
        ),
    ])
    func `mistakes are errors with their place`(keys: String, message: String) {
        let found = errors(file(keys))
        #expect(
            found.count == 1 && found.allSatisfy { $0.hasPrefix("stack.yml:1:") && $0.contains(message) }, "\(found)")
    }

    @Test func `spellings that mean the same are accepted`() {
        #expect(
            errors(file("x-swarmd: {restart: {max-delay: 1m}}, deploy: {labels: [com.swarmd.restart.max-delay=60s]}"))
                == [])
    }

    @Test func `the strict dialect drops the key with a warning`() throws {
        let text = file("x-swarmd: {container: {privileged: true}}")
        #expect(try specs(text, .docker).services.first?.spec.options.labels == nil)
        #expect(try load(text, .docker).warnings.map(\.path) == ["services.a.x-swarmd"])
    }

    @Test(arguments: [("container.shm-size: 1g", true), ("restart.max-delay: 1m", false)])
    func `a plan shows which options restart tasks`(option: String, restarts: Bool) throws {
        var state = StackState()
        state.services = try specs(file("init: true")).services.map { Service(id: "s", spec: $0.spec) }
        let plan = StackPlan(try specs(file("init: true, x-swarmd: {\(option)}")), over: state)
        #expect(plan.changes.filter { $0.kind == .service }.map(\.restartsTasks) == [restarts])
    }
}
