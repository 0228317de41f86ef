import SwarmCore
import Testing

@testable import Reports

func subnet(_ text: String) -> IPv4Subnet { IPv4Subnet(text) ?? IPv4Subnet(IPv4Address(0), prefixLength: 32) }

/// A healthy node in a swarm of two.
struct SampleNode {
    var host = HostFacts()
    var daemon = DaemonState()

    init() {
        (host.hostname, host.kernelRelease) = ("node1", "6.1.0-28-amd64")
        for name in HostFacts.requiredModules { host.modules[name] = .available }
        host.cgroupControllers = ["cpu", "memory", "pids"]
        (host.descriptorLimit, host.openDescriptors) = (1_048_576, 80)
        host.routes = [
            .init("eth0", subnet("0.0.0.0/0")), .init("eth0", subnet("192.0.2.0/24")),
            .init("swm-1", subnet("169.254.64.2/31")),
        ]
        host.addresses = [.init("eth0", subnet("192.0.2.11/32")), .init("swm-1", subnet("169.254.64.2/32"))]
        host.now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        host.dataDisk = .init(path: "/var/lib/swarmd", type: "ext4", freeBytes: 50 << 30, totalBytes: 80 << 30)
        daemon.isInSwarm = true
        daemon.advertiseAddress = IPv4Address("192.0.2.11")
        daemon.peers = [subnet("192.0.2.12/32").address]
        daemon.networks = [.init(name: "ingress", subnet: subnet("10.0.0.0/24"), isIngress: true)]
        daemon.publishedPorts = [HostPort(8080, "tcp"): "web"]
    }

    var report: DoctorReport { DoctorReport(host, daemon) }
    /// The findings that are not `ok`, as `status check`.
    var summary: [String] { report.findings.filter { $0.status != .ok }.map { "\($0.status) \($0.check)" } }
}

@Suite struct DoctorReportTests {
    private func summary(_ change: (inout SampleNode) -> Void) -> [String] {
        var node = SampleNode()
        change(&node)
        #expect(node.report.findings.allSatisfy { ($0.status == .ok) == ($0.remedy == nil) })
        return node.summary
    }

    @Test func `a healthy node passes every check`() {
        let report = SampleNode().report
        #expect(report.findings.map(\.check) == Array(Finding.Check.allCases.prefix { $0 != .nodes }))
        #expect(report.findings.allSatisfy { $0.status == .ok })
        #expect(report.text.hasSuffix("No problems found on node1.\n"))
    }

    @Test func `kernel versions are compared as numbers`() {
        #expect(summary { $0.host.kernelRelease = "5.4.0-200-generic" } == ["problem kernel"])
        #expect(summary { $0.host.kernelRelease = "5.10.0" }.isEmpty)
        #expect(summary { $0.host.kernelRelease = "10.0-rc1" }.isEmpty)
    }

    @Test func `a missing or disabled module is a problem and an unknown one is a note`() {
        #expect(summary { $0.host.modules["vxlan"] = .missing } == ["problem modules"])
        #expect(summary { $0.host.modules["vxlan"] = .disabled } == ["problem modules"])
        #expect(summary { $0.host.modules["vxlan"] = .unknown } == ["note modules"])
    }

    @Test func `exhausted resources are problems and low ones are notes`() {
        #expect(summary { $0.host.trackedConnections = (65_000, 65_536) } == ["problem kernel"])
        #expect(summary { $0.host.descriptorLimit = 1024 } == ["problem descriptors"])
        #expect(summary { $0.host.descriptorLimit = 8192 } == ["note descriptors"])
        #expect(summary { $0.host.openDescriptors = 1_000_000 } == ["problem descriptors"])
        #expect(summary { $0.host.dataDisk?.freeBytes = 100 << 20 } == ["problem disk"])
        #expect(summary { $0.host.dataDisk?.freeBytes = 1 << 30 } == ["note disk"])
        #expect(summary { $0.host.dataDisk?.freeInodes = 3 } == ["problem disk"])
        #expect(summary { $0.host.isOutOfInotifyInstances = true } == ["problem kernel"])
        #expect(summary { $0.host.cgroupControllers = nil } == ["problem cgroups"])
        #expect(summary { $0.host.cgroupControllers = ["cpu", "pids"] } == ["note cgroups"])
    }

    @Test func `programs are required only for the daemon's own containerd`() {
        #expect(summary { $0.host.missingPrograms = ["runc"] } == ["problem runtime"])
        #expect(summary { ($0.host.missingPrograms, $0.daemon.startsContainerd) = (["runc"], false) }.isEmpty)
        #expect(summary { $0.daemon.runtimeError = "timeout" } == ["problem runtime"])
    }

    @Test func `each failed step of the trial is a problem, and a trial without a result is none`() {
        func failing(_ step: WritableKeyPath<TrialCalls, String?>) -> [String] {
            var calls = TrialCalls()
            calls[keyPath: step] = "no answer"
            return summary { $0.daemon.trial = .ran(calls) }
        }
        #expect(summary { $0.daemon.trial = .ran(TrialCalls()) }.isEmpty)
        #expect(summary { $0.daemon.trial = .inconclusive("busy") } == ["note runtime"])
        #expect(summary { $0.daemon.trial = .noWritableLayer("cannot rename") } == ["problem disk"])
        #expect(failing(\.name) == ["problem dns"] && failing(\.service) == ["problem balancers"])
        #expect(failing(\.fromNode) == ["problem firewall"] && failing(\.fromContainer) == ["problem firewall"])
    }

    @Test func `a list of forwarded ports that lacks the trial's is no problem`() throws {
        let rules = ":FORWARD ACCEPT [0:0]\n-A FORWARD -p tcp --dport 80 -j ACCEPT\n-A FORWARD -p tcp -o swm-+ -j DROP"
        var (host, daemon, calls) = (HostFacts(), DaemonState(), TrialCalls())
        host.firewalls = [try #require(IPTablesListing.parse(rules, command: "iptables"))]
        calls.fromContainer = "no answer"
        daemon.trial = .ran(calls)
        #expect(TrialChecks(host: host, daemon: daemon).findings.last?.remedy?.hasPrefix("nothing") == true)
    }

    @Test(arguments: [TrialOutcome.noNetwork("refused"), .noContainer("refused"), .runtimeFault("refused")])
    func `a user namespace is blamed only where the trial fails in one`(outcome: TrialOutcome) {
        var node = SampleNode()
        node.daemon.trial = outcome
        #expect(!node.report.text.contains("user namespace") && !node.report.text.contains("containerd answers"))
        node.host.isInUserNamespace = true
        #expect(node.summary == ["problem runtime"] && node.report.text.contains("user namespace"))
        node.daemon.trial = .ran(TrialCalls())
        #expect(node.summary.isEmpty)
    }

    @Test func `a clock is a problem only when it is known to be wrong`() {
        let now = SampleNode().host.now
        #expect(summary { $0.host.isClockSynchronized = false } == ["note clock"])
        #expect(summary { $0.daemon.latestChange = now + .seconds(5) }.isEmpty)
        #expect(summary { $0.daemon.latestChange = now + .seconds(600) } == ["problem clock"])
        #expect(summary { $0.host.programDate = now + .seconds(1_000_000) } == ["problem clock"])
    }

    @Test func `the holder of a needed port is named`() {
        var node = SampleNode()
        node.host.portHolders = [
            PortHolder(port: HostPort(8080, "tcp"), process: "nginx (pid 7)"),
            PortHolder(port: HostPort(2377, "tcp"), process: "dockerd (pid 9)"),
            PortHolder(port: HostPort(4789, "udp"), process: nil),
        ]
        #expect(
            node.report.problems.map(\.message) == [
                "dockerd (pid 9) holds 2377/tcp, which the swarm needs",
                "nginx (pid 7) holds 8080/tcp, which service web publishes",
            ])
    }

    @Test func `only a real route or an own address overlaps an overlay`() {
        #expect(summary { $0.host.routes.append(.init("eth1", subnet("10.0.0.0/16"))) } == ["problem routes"])
        #expect(summary { $0.host.addresses.append(.init("eth1", subnet("10.0.0.4/32"))) } == ["problem routes"])
        #expect(summary { $0.host.routes.append(.init("eth1", subnet("169.254.70.0/24"))) } == ["problem routes"])
        #expect(summary { $0.host.routes.append(.init("tun0", subnet("0.0.0.0/1"))) }.isEmpty)
        #expect(summary { $0.host.routes.append(.init("eth0", subnet("169.254.0.0/16"))) }.isEmpty)
        let bridge = DaemonState.Network(name: "bridge", subnet: subnet("192.0.0.0/16"), isOverlay: false)
        #expect(summary { $0.daemon.networks.append(bridge) } == ["note routes"])
    }

    @Test func `without a daemon the machine is still checked`() {
        let found = summary { node in
            node.daemon = DaemonState()
            node.daemon.connectionError = "swarmd is not running"
            (node.host.descriptorLimit, node.host.missingPrograms) = (1024, ["containerd"])
        }
        #expect(found == ["problem daemon", "problem runtime", "note descriptors"])
    }

    @Test func `the kernel's tables are parsed`() {
        let routes = "Iface\tDestination\tGateway\nens3\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0"
        #expect(KernelTables.routes(routes) == [.init("ens3", subnet("10.0.0.0/24"))])
        let sockets = """
            0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 4711 1
            1: 0100007F:1F90 0100007F:D000 01 00000000:00000000 00:00000000 00000000 0 0 4712 1
            """
        #expect(KernelTables.listeners(sockets, transport: "tcp") == ["4711": HostPort(8080, "tcp")])
        let mounts = "/dev/sda / ext4 rw\nnone /var/lib nfs rw\nnone /var/lib/sw tmpfs rw\nc /c cgroup rw,cpu"
        #expect(KernelTables.fileSystemType(of: "/var/lib/swarmd", mounts: mounts) == "nfs")
    }
}
