import Compose
import SwarmCore
import SwarmModel
import Testing

@Suite struct ConfigRotationTests {
    @Test(arguments: [nil, [StackLabel.namespace: "shop"]])
    func `users move to the next version, and a second editor of the old one gets a conflict`(labels: [String: String]?)
        throws
    {
        let first = Config(id: "1", spec: ConfigSpec(name: "site", labels: labels, data: "YQ=="))
        var spec = ServiceSpec(name: "web")
        spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: "busybox"))
        spec.taskTemplate.containerSpec?.configs = [ConfigReference(configID: "1", configName: "site")]
        var state = StackState(configs: [first], services: [Service(id: "s", spec: spec)])
        let rotation = try ConfigRotation(of: first, to: "Yg==", in: state)
        state.configs.append(Config(id: "2", spec: rotation.version))
        // A rotation that was cut short can be repeated.
        #expect(try ConfigRotation(of: first, to: "Yg==", in: state).version.name == "site.2")
        state.services[0].spec = rotation.spec(of: try #require(rotation.users.first), using: "2")
        #expect(state.services[0].spec.fileNames == ["config site.2"])
        #expect(throws: SwarmError.self) { try ConfigRotation(of: first, to: "Yw==", in: state) }
        #expect(try ConfigRotation(of: state.configs[1], to: "Yw==", in: state).version.name == "site.3")
        #expect(try ConfigRotation(of: state.configs[1], to: "YQ==", in: state).version.name == "site")
    }

    @Test(arguments: ["9223372036854775807", "9223372036854775806", "-9223372036854775808", "1099511627777", "0"])
    func `a number that counting never gives is no version and no revision`(number: String) throws {
        let labels: [String: String] = [StackLabel.versionOf: "site"]
        let config = Config(id: "1", spec: ConfigSpec(name: "site." + number, labels: labels, data: "YQ=="))
        let rotation = try ConfigRotation(of: config, to: "Yg==", in: StackState(configs: [config]))
        #expect(rotation.version.name == "site.2")
        let revision = Config(id: "2", spec: ConfigSpec(name: "r", labels: [StackLabel.revision: number], data: "YQ=="))
        #expect(RevisionConfig.number(revision) == nil)
    }
}
