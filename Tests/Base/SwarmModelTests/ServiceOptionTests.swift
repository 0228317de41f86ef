import SwarmCore
import SwarmModel
import Testing

@Suite struct ServiceOptionTests {
    private func labels(_ options: [String: String]) -> [String: String] {
        Dictionary(uniqueKeysWithValues: options.map { ("com.swarmd." + $0, $1) })
    }

    private func options(_ options: [String: String]) -> ServiceOptions { ServiceOptions(labels: labels(options)) }

    private func rejection(_ spec: ServiceSpec) -> String? {
        do { try OptionValidation.check(spec, stored: []) } catch { return error.message }
        return nil
    }

    @Test func `rows have distinct flags and valid defaults`() throws {
        let rows = ServiceOptionTable.rows
        #expect(!rows.isEmpty && Set(rows.map(\.flag)).count == rows.count)
        for row in rows {
            if !row.defaultText.isEmpty { try row.check(row.defaultText) }
            #expect(row.areEquivalent(row.defaultText, nil))
        }
    }

    @Test func `labels are parsed into typed values`() {
        let parsed = options([
            "restart.max-delay": "1m30s", "container.privileged": "True", "container.shm-size": "1.5g",
            "container.devices": "/dev/fuse, /dev/sda:/dev/xvda:r,/dev/kvm:rw",
        ])
        #expect(parsed.restartMaxDelay == .seconds(90))
        #expect(parsed.containerPrivileged)
        #expect(parsed.containerShmSize == 3 << 29)
        #expect(parsed.containerDevices.map(\.containerPath) == ["/dev/fuse", "/dev/xvda", "/dev/kvm"])
        #expect(parsed.containerDevices.map(\.access) == ["rwm", "r", "rw"])
    }

    @Test(arguments: [
        ("restart.max-delay", "5"), ("restart.max-delay", "-1s"), ("restart.max-delay", "25h"),
        ("container.privileged", ""), ("container.privileged", "maybe"), ("container.shm-size", "0"),
        ("container.shm-size", "-1m"), ("container.shm-size", "99999999p"), ("container.devices", "fuse"),
        ("container.devices", "fuse:/dev/fuse"), ("container.devices", "/dev/a:/dev/b:x"),
    ])
    func `an invalid value is rejected, and counts as absent if it is already stored`(key: String, value: String) {
        let message = rejection(ServiceSpec(labels: labels([key: value])))
        #expect(message?.contains("for label com.swarmd.\(key): must be") == true)
        #expect(options([key: value]).differingRows(from: options([:])).isEmpty)
    }

    @Test(arguments: [
        ("container.privilegd", "container.privileged"), ("container.shm_size", "container.shm-size"),
        ("devices", "container.devices"), ("Restart.MaxDelay", "restart.max-delay"),
    ])
    func `an unknown key is rejected with the nearest one`(key: String, nearest: String) {
        #expect(rejection(ServiceSpec(labels: labels([key: "1"])))?.hasSuffix(" is com.swarmd.\(nearest)") == true)
    }

    @Test func `other prefixes and the labels of stacks are allowed`() {
        let labels = ["com.swarmdx.a", "traefik.enable", StackLabel.revision, StackLabel.versionOf]
        #expect(rejection(ServiceSpec(labels: Dictionary(uniqueKeysWithValues: labels.map { ($0, "1") }))) == nil)
    }

    @Test func `an option among the container's labels is rejected`() {
        var spec = ServiceSpec(taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "x")))
        spec.taskTemplate.containerSpec?.labels = labels(["container.privileged": "true"])
        #expect(rejection(spec)?.contains("make it a service label") == true)
    }

    @Test func `only a new value of a container option needs new tasks`() {
        let old = options(["container.shm-size": "1g"])
        #expect(old.needsNewTasks(for: options([:])))
        #expect(old.needsNewTasks(for: options(["container.shm-size": "2g"])))
        #expect(!old.needsNewTasks(for: options(["container.shm-size": "1024m", "container.privileged": "false"])))
        #expect(!old.needsNewTasks(for: options(["container.shm-size": "1g", "restart.max-delay": "1m"])))
    }
}
