import Diagnostics
import Reports
import SwarmCore
import SwarmModel
import Testing

/// A swarm of one node and one service that follows every recommendation that can be checked.
private func hardened() -> SwarmFacts {
    var facts = SwarmFacts()
    facts.spec.encryptionConfig = EncryptionConfig(autoLockManagers: true)
    addManager("node1", to: &facts)
    var service = Service(id: "id")
    service.spec.name = "web"
    service.spec.taskTemplate.containerSpec = ContainerSpec(
        image: "web@sha256:" + String(repeating: "a", count: 64), privileges: Privileges(noNewPrivileges: true),
        readOnly: true)
    service.spec.taskTemplate.resources = ResourceRequirements(
        limits: ResourceLimit(nanoCPUs: 1, memoryBytes: 1, pids: 1))
    facts.services = [service]
    facts.servicesNeedingSignatures = ["id"]
    facts.settings["node1"]?.images["id"] = NodeSettings.ImageDefaults(user: "app", hasHealthCheck: true)
    return facts
}

private func addManager(_ name: String, to facts: inout SwarmFacts) {
    var node = Node(id: name)
    node.spec.role = "manager"
    facts.nodes.append(node)
    facts.settings[name] = NodeSettings(
        listenHost: "192.0.2.1", advertiseHost: "192.0.2.1", dataPathHost: "198.51.100.1", hasAppArmor: true)
}

extension SwarmFacts {
    fileprivate var web: ServiceSpec {
        get { services[0].spec }
        set { services[0].spec = newValue }
    }

    fileprivate var container: ContainerSpec {
        get { web.taskTemplate.containerSpec ?? ContainerSpec() }
        set { web.taskTemplate.containerSpec = newValue }
    }
}

/// The recommendations with this status after a change to the hardened swarm.
private func checks(_ status: CISFinding.Status = .problem, after change: (inout SwarmFacts) -> Void) -> [String] {
    var facts = hardened()
    change(&facts)
    #expect(facts.findings.allSatisfy { ($0.remedy == nil) == ($0.status == .ok) })
    return facts.findings.filter { $0.status == status }.map(\.check)
}

private func bind(_ source: String, readOnly: Bool = false) -> [Mount] {
    [Mount(type: "bind", source: source, target: "/mnt", readOnly: readOnly)]
}

@Suite struct CISBenchmarkTests {
    @Test func `a hardened swarm has no problem, and every recommendation appears once`() {
        let report = CISReport(hostname: "node1", findings: hardened().findings)
        #expect(!report.hasProblems)
        let expected = (1...9).map { "7.\($0)" } + ["4.1", "4.5"] + (1...32).map { "5.\($0)" }
        #expect(report.findings.map(\.check) == expected)
        #expect(Set(checks(.manual) { _ in }).isSuperset(of: ["7.4", "7.6", "7.8", "5.7", "5.23", "5.24"]))
    }

    @Test func `each weak swarm setting is a problem`() {
        #expect(checks { addManager("node2", to: &$0) } == ["7.1"])
        #expect(checks { $0.settings["node1"]?.listenHost = "0.0.0.0" } == ["7.2"])
        #expect(checks { $0.spec.encryptionConfig = nil } == ["7.5"])
        #expect(checks { $0.settings["node1"]?.dataPathHost = "192.0.2.1" } == ["7.9"])
        var network = Network(id: "n")
        network.spec.driverConfiguration = Driver(name: "overlay")
        #expect(checks { $0.networks = [network] } == ["7.3"])
        network.spec.driverConfiguration?.options = ["encrypted": ""]
        #expect(checks { $0.networks = [network] } == [])
    }

    @Test func `facts that no node reported do not pass`() {
        let passed = checks(.ok) { $0.settings = [:] }
        #expect(Set(passed).isDisjoint(with: ["7.2", "7.9", "4.1", "5.2", "5.27", "5.31"]))
        #expect(checks { $0.settings = [:] } == [])
    }

    @Test func `a password in a variable is reported without its value`() {
        var facts = hardened()
        facts.container.env = ["DB_PASSWORD=s3cret"]
        let report = CISReport(hostname: "node1", findings: facts.findings)
        #expect(report.text.contains("PROBLEM  7.4") && !report.text.contains("s3cret"))
        let harmless = [
            "DB_PASSWORD_FILE=x", "TOKEN=/run/secrets/t", "ALLOW_EMPTY_PASSWORD=yes", "SORT_KEY=a", "", "=",
        ]
        #expect(checks { $0.container.env = harmless } == [])
    }

    @Test func `each weak service setting is a problem`() {
        #expect(checks { $0.container.user = "00:5" } == ["4.1"])
        #expect(
            checks { $0.settings["node1"]?.images["id"] = .init(user: "", hasHealthCheck: false) } == ["4.1", "5.27"])
        #expect(checks { $0.servicesNeedingSignatures = [] } == ["4.5"])
        #expect(checks { $0.container.capabilityAdd = ["cap_chown"] } == [])
        #expect(checks { $0.container.capabilityAdd = ["NET_ADMIN"] } == ["5.4"])
        #expect(
            checks { $0.web.labels = ["com.swarmd.container.privileged": "true"] } == ["5.2", "5.4", "5.5", "5.22"])
        #expect(checks { $0.web.taskTemplate.networks = [NetworkAttachmentConfig(target: "host")] } == ["5.10"])
        #expect(checks { $0.web.taskTemplate.resources = nil } == ["5.11", "5.12", "5.29"])
        #expect(checks { $0.container.readOnly = nil } == ["5.13"])
        #expect(checks { $0.container.privileges = nil } == ["5.26"])
        #expect(checks { $0.container.healthcheck = HealthConfig(test: ["NONE"]) } == ["5.27"])
        #expect(
            checks { $0.web.endpointSpec = EndpointSpec(ports: [PortConfig(publishedPort: 22)]) } == ["5.8", "5.14"])
        for (address, expected) in [("127.0.0.1:5514", []), ("0.0.0.0:5514", ["5.14"]), ("127.0.0.1:5515", ["5.14"])] {
            let found: [String] = checks {
                $0.web.endpointSpec = EndpointSpec(ports: [PortConfig(publishedPort: 5514)])
                $0.web.labels = [PortAddress.label: address]
            }
            #expect(found == expected)
        }
    }

    @Test func `mounts are judged by their normalized source`() {
        #expect(checks { $0.container.mounts = bind("/srv/../etc/") } == ["5.6"])
        #expect(checks { $0.container.mounts = bind("/etcetera") } == [])
        #expect(checks(.manual) { $0.container.mounts = bind("/etc", readOnly: true) }.contains("5.6"))
        let options = VolumeOptions(driverConfig: Driver(name: "local", options: ["o": "bind", "device": "/"]))
        #expect(checks { $0.container.mounts = [Mount(target: "/mnt", volumeOptions: options)] } == ["5.6", "5.32"])
    }

    @Test func `the API socket is a problem unless the service has a limited role`() {
        let socket = bind("/var/run/docker.sock", readOnly: true)
        #expect(checks { $0.container.mounts = socket } == ["5.32"])
        let manual = checks(.manual) {
            $0.container.mounts = socket
            $0.web.labels = ["com.swarmd.api.role": "viewer"]
        }
        #expect(manual.contains("5.32"))
    }

    @Test func `a service without replicas is not checked`() {
        let problems = checks {
            $0.container.readOnly = nil
            $0.web.mode.replicated = ReplicatedMode(replicas: 0)
        }
        #expect(problems == [])
    }
}
