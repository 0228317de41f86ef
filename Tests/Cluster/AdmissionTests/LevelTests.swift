import Admission
import SwarmCore
import SwarmModel
import Testing

/// The ways from a service to its node. Each is refused for a limited caller in a swarm without policies.
@Suite struct LevelTests {
    private let swarm = TestSwarm()

    @Test func `an ordinary service is admitted`() {
        let verdict = swarm.verdict(
            TestSwarm.spec { spec in
                spec.container.mounts = [
                    Mount(source: "shop_data", target: "/data"), Mount(type: "volume", target: "/anonymous"),
                    Mount(
                        type: "tmpfs", target: "/tmp", tmpfsOptions: TmpfsOptions(options: [["exec"], ["uid", "5"]])),
                ]
                spec.container.capabilityAdd = ["CAP_CHOWN", "net_bind_service"]
                spec.container.sysctls = ["net.core.somaxconn": "1024"]
                spec.container.ulimits = [Ulimit(name: "nofile", hard: 65536, soft: 65536)]
                spec.container.privileges = Privileges(seccomp: SecurityProfile(mode: "default"))
                spec.taskTemplate.logDriver = Driver(name: "json-file", options: ["max-size": "1m"])
                spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 22, publishedPort: 2222)])
                spec.setOption("publish.from", "192.0.2.0/24")
            })
        #expect(verdict.refusals.isEmpty && verdict.warnings.isEmpty)
    }

    @Test(arguments: ["/", "/var/run/docker.sock", "/run", "{{.Service.Name}}", "/{{.Task.ID}}/../run/docker.sock"])
    func `binds of host paths are refused`(path: String) {
        #expect(swarm.refusals { $0.bind(path) } == [.hostPath])
    }

    @Test(arguments: [
        ["type": "none", "o": "bind", "device": "/"], ["type": "nfs", "o": "addr=x,rbind", "device": "/"],
        ["type": "ext4", "device": "/dev/sda1"], ["type": "overlay", "device": "x", "o": "lowerdir=/etc:/root"],
        ["type": "proc", "device": "proc"], ["type": "tmpfs", "device": "/", "o": "ro,bind"],
        ["type": "nfs", "device": "/", "o": #"{{"bi"}}nd"#], ["type": #"{{"nfs"}}"#, "device": "/"], ["o": "bind"],
    ])
    func `mount options of local volumes are refused`(options: [String: String]) {
        for driver in [nil, "", "local"] {
            #expect(swarm.refusals { $0.mountVolume("shop_a", driver: driver, options: options) } == [.volumeOptions])
        }
        #expect(swarm.refusals { $0.mountVolume("", options: options) } == [.volumeOptions])
    }

    @Test func `network shares and plugins have rules of their own, and messages hold no option values`() throws {
        let options = ["type": "cifs", "device": "//files/a", "o": "username=a,password=binding"]
        let verdict = swarm.verdict(TestSwarm.spec { $0.mountVolume("shop_a", options: options) })
        #expect(verdict.refusals.map(\.rule) == [.networkVolume])
        #expect(try !#require(verdict.error).message.contains("binding"))
        #expect(swarm.refusals { $0.mountVolume("shop_a", driver: "local-persist") } == [.volumeDriver])
    }

    @Test func `other mount types and tmpfs flags are refused`() {
        #expect(swarm.refusals { $0.container.mounts = [Mount(type: "image", target: "/a")] } == [.mountType])
        for flag in ["rbind", "dev", "suid", "rshared"] {
            let mount = Mount(type: "tmpfs", target: "/a", tmpfsOptions: TmpfsOptions(options: [[flag]]))
            #expect(swarm.refusals { $0.container.mounts = [mount] } == [.mountType])
        }
    }

    @Test func `the host network is refused in both lists of networks`() {
        #expect(swarm.refusals { $0.join("host") } == [.hostNetwork])
        #expect(swarm.refusals { $0.networks = [NetworkAttachmentConfig(target: "host")] } == [.hostNetwork])
        #expect(swarm.refusals { $0.join("none") } == [])
    }

    @Test func `host-mode ports, the nodes' own ports and outside addresses are refused`() {
        let ports = [PortConfig(targetPort: 80, publishMode: "host"), PortConfig(targetPort: 80, publishedPort: 2377)]
        #expect(swarm.refusals { $0.endpointSpec = EndpointSpec(ports: ports) } == [.hostPort, .nodePort])
        #expect(swarm.refusals { $0.setOption("external.addresses", "192.0.2.1") } == [.externalAddresses])
        #expect(swarm.refusals { $0.setOption("autoscale.query", "up") } == [.metricsQuery])
    }

    @Test func `privileged mode and devices are refused`() {
        #expect(swarm.refusals { $0.setOption("container.privileged", "true") } == [.privileged])
        #expect(swarm.refusals { $0.setOption("container.privileged", "false") } == [])
        #expect(swarm.refusals { $0.setOption("container.devices", "/dev/sda") } == [.devices])
    }

    @Test(arguments: ["ALL", "all", "SYS_ADMIN", "cap_sys_ptrace", "NET_ADMIN", "NET_RAW"])
    func `capabilities beyond the baseline are refused`(name: String) {
        #expect(swarm.refusals { $0.container.capabilityAdd = [name] } == [.capabilities])
    }

    @Test func `weaker security profiles are refused`() {
        for privileges in [
            Privileges(seccomp: SecurityProfile(mode: "unconfined")),
            Privileges(seccomp: SecurityProfile(mode: "custom", profile: "e30=")),
            Privileges(appArmor: SecurityProfile(mode: "disabled")),
            Privileges(appArmor: SecurityProfile(profile: "unconfined")),
            Privileges(seLinuxContext: SELinuxContext(type: "spc_t")),
        ] {
            #expect(swarm.refusals { $0.container.privileges = privileges } == [.securityProfile])
        }
    }

    @Test func `kernel settings that affect other tasks are refused`() {
        #expect(swarm.refusals { $0.container.sysctls = ["net.ipv4.ip_forward": "1"] } == [.sysctls])
        #expect(swarm.refusals { $0.container.oomScoreAdj = -1 } == [.oomScore])
        for name in ["rtprio", "NICE", "memlock"] {
            #expect(swarm.refusals { $0.container.ulimits = [Ulimit(name: name, hard: -1, soft: 0)] } == [.ulimits])
        }
        let limited = swarm.refusals { spec in
            spec.container.ulimits = [Ulimit(name: "memlock", hard: -1, soft: -1)]
            spec.taskTemplate.resources = ResourceRequirements(limits: ResourceLimit(memoryBytes: 1 << 30))
        }
        #expect(limited == [])
    }

    @Test(arguments: ["syslog", "journald", "fluentd", "gelf"])
    func `log drivers that connect from the node are refused`(name: String) {
        #expect(swarm.refusals { $0.taskTemplate.logDriver = Driver(name: name) } == [.logDriver])
    }

    @Test func `a service cannot pose as a container's attachment or choose its address`() {
        #expect(swarm.refusals { $0.taskTemplate.runtime = "attachment" } == [.runtime])
        #expect(swarm.refusals { $0.taskTemplate.networkAttachmentSpec = .init(containerID: "c") } == [.runtime])
        let fixed = NetworkAttachmentConfig(target: "n", driverOpts: [AttachmentOption.address: "10.0.0.1"])
        #expect(swarm.refusals { $0.taskTemplate.networks = [fixed] } == [.networkOptions])
    }

    @Test func `the API socket needs a role and stacks within the caller's`() {
        func refusals(_ role: String, _ stacks: String?, as caller: Principal = TestSwarm.shop) -> [AdmissionRule] {
            swarm.refusals(as: caller) { spec in
                spec.bind("/var/run/docker.sock")
                spec.setOption("api.role", role)
                if let stacks { spec.setOption("api.stacks", stacks) }
            }
        }
        #expect(refusals("viewer", "shop") == [] && refusals("deployer", "shop") == [])
        #expect(refusals("viewer", nil) == [.apiGrant] && refusals("viewer", "shop,bank") == [.apiGrant])
        #expect(refusals("alerter", "shop") == [] && refusals("alerter", nil) == [.apiGrant, .apiRole])
        #expect(refusals("operator", "shop") == [.apiGrant, .apiRole])
        #expect(refusals("admin", nil, as: Principal(.daemon, role: .operator)) == [.apiGrant])
        #expect(refusals("admin", nil, as: TestSwarm.admin) == [])
    }

    @Test func `restricted needs a numeric user and no capabilities`() {
        func rules(_ user: String?, drop: [String] = ["all"], add: [String] = []) -> [AdmissionRule] {
            let spec = TestSwarm.spec {
                ($0.container.user, $0.container.capabilityDrop, $0.container.capabilityAdd) = (user, drop, add)
            }
            return LevelCheck.violations(of: spec, at: .restricted).map(\.rule)
        }
        #expect(rules("1000:0", add: ["NET_BIND_SERVICE"]) == [])
        for user in [nil, "", "0", "00", "+0", "0:5", ":5", "root", "nobody"] { #expect(rules(user) == [.rootUser]) }
        #expect(
            rules("1", drop: ["CAP_ALL"]) == [.dropCapabilities] && rules("1", add: ["CHOWN"]) == [.dropCapabilities])
    }

    @Test func `one message lists every violation with its remedy`() throws {
        let spec = TestSwarm.spec { spec in
            spec.bind("/etc\nroot")
            spec.join("host")
        }
        let error = try #require(swarm.verdict(spec).error)
        #expect(error.code == .permissionDenied)
        #expect(
            error.message == """
                service shop_web violates the admission policy:
                  [host-path] mounts the host path "/etc\\nroot": use a volume, a config or a secret
                  [host-network] joins the host network: use an overlay network and publish ports
                """)
    }

    /// When this fails, decide whether the new field or option reaches the node or other stacks, and add a rule if so.
    @Test func `every field of a spec and every option has been reviewed`() {
        let values: [Any] = [ServiceSpec(), TaskSpec(), ContainerSpec(), Privileges(), Mount(), NetworkSpec()]
        #expect(values.map { Mirror(reflecting: $0).children.count } == [8, 9, 28, 5, 9, 10])
        let harmless: Set<Substring> = [
            "allow", "autoscale", "canary", "do", "drain", "fault", "lb", "publish", "ready", "restart", "update",
            "cron", "export", "failover", "peer", "health", "persist", "release",
            "placement", "rebalance", "reschedule", "backup", "volume", "primary", "fence", "disruption",
        ]
        let others = ServiceOptionTable.rows.map(\.key).filter { !harmless.contains($0.prefix { $0 != "." }) }
        #expect(
            others.sorted() == [
                "api.role", "api.scrape-port", "api.stacks", "container.cdi-devices", "container.devices",
                "container.identity", "container.privileged", "container.runtime", "container.secret-env",
                "container.shm-size", "external.addresses", "identity.audience", "identity.short-name", "run.of",
                "sidecar.independent", "sidecar.of", "sidecar.order",
            ])
    }
}
