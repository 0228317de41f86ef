import Testing

@testable import SwarmModel

/// `ports` has each published port with its target.
private func spec(_ options: [String: String], ports: KeyValuePairs<UInt32, UInt32> = [:]) -> ServiceSpec {
    let labels = Dictionary(uniqueKeysWithValues: options.map { (ServiceOptionTable.prefix + $0.key, $0.value) })
    var spec = ServiceSpec(name: "db", labels: labels)
    spec.taskTemplate.containerSpec = ContainerSpec(image: "db")
    spec.endpointSpec = EndpointSpec(ports: ports.map { PortConfig(targetPort: $0.value, publishedPort: $0.key) })
    return spec
}

private func job(_ options: [String: String]) -> ServiceSpec {
    var job = spec(options)
    job.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 1, totalCompletions: 1))
    return job
}

private func merge(_ asked: ServiceSpec, over old: ServiceSpec, removing: Set<String> = []) -> ProtectionMerge {
    var asked = asked
    let switchedOff = asked.takeSwitchedOff(stored: old)
    return ProtectionMerge(asked, over: Service(id: "s", spec: old), switchedOff: switchedOff) { removing.contains($0) }
}

struct ProtectionTests {
    private let backups = ["backup.target": "store", "backup.schedule": "@daily", "backup.keep": "7d"]

    @Test func `what a request lacks stays, and other options do not`() {
        let old = spec(backups.merging(["allow.from": "none", "allow.to": "none", "lb.policy": "source-hash"]) { $1 })
        let result = merge(spec(["allow.from": "web"]), over: old, removing: ["allow.to"])
        #expect(result.spec == spec(backups.merging(["allow.from": "web"]) { $1 }))
        #expect(result.kept == ["backup.keep", "backup.schedule", "backup.target"])
    }

    @Test func `off removes a protection, and the options that need it`() {
        #expect(merge(spec(["backup.schedule": "off"]), over: spec(backups)).kept == ["backup.keep", "backup.target"])
        #expect(merge(spec(["backup.target": "off"]), over: spec(backups)).spec == spec([:]))
        let scheduled = job(["cron.schedule": "@daily", "cron.timezone": "Europe/Berlin"])
        #expect(merge(job([:]), over: scheduled).spec == scheduled)
        #expect(merge(job(["cron.schedule": "off"]), over: scheduled).spec == job([:]))
    }

    @Test func `off is a value where it is the default, and where an earlier release has stored it`() {
        let stored = spec(["fence.after": "off", "allow.from": "off"])
        #expect(merge(stored, over: spec(["allow.from": "off"])).spec == stored)
    }

    @Test func `a schedule keeps the target that another source removes`() {
        #expect(merge(spec([:]), over: spec(backups), removing: ["backup.target"]).spec == spec(backups))
    }

    @Test func `an address follows its port, and goes with it`() {
        let old = spec([PortAddress.key: "127.0.0.1:5432, 127.0.0.1:8000-8001"], ports: [5432: 80, 8000: 1, 8001: 2])
        func addresses(_ own: String?, _ ports: KeyValuePairs<UInt32, UInt32>) -> String? {
            merge(spec(own.map { [PortAddress.key: $0] } ?? [:], ports: ports), over: old).spec.labels?[
                PortAddress.label]
        }
        #expect(addresses(nil, [5432: 80, 8000: 1, 8001: 2]) == old.labels?[PortAddress.label])
        #expect(addresses(nil, [5433: 80, 443: 443]) == "127.0.0.1:5433")
        #expect(addresses(nil, [0: 80]) == "127.0.0.1::80")
        #expect(addresses("10.0.0.1:8000", [8000: 1, 8001: 2]) == "10.0.0.1:8000,127.0.0.1:8001")
        #expect(addresses(nil, [443: 443]) == nil)
    }

    @Test func `a source lasts as long as its value, and returns with a rollback`() {
        var service = Service(id: "s", spec: spec(["allow.from": "web", "allow.to": "none"]))
        service.recordProtections(after: nil, stated: ["allow.from": .label, "allow.to": .key], isRollback: false)
        func change(to spec: ServiceSpec, isRollback: Bool = false) -> ProtectionSources? {
            let old = service
            (service.spec, service.previousSpec) = (spec, old.spec)
            service.recordProtections(after: old, stated: [:], isRollback: isRollback)
            return service.protectionSources
        }
        let first = service.spec
        let second = spec(["allow.from": "none", "allow.to": "none"])
        #expect(change(to: second) == ["allow.from": .command, "allow.to": .key])
        #expect(change(to: first, isRollback: true) == ["allow.from": .label, "allow.to": .key])
        #expect(change(to: spec([:])) == nil)
        #expect(change(to: first) == ["allow.from": .command, "allow.to": .command])
    }

    @Test func `an earlier version gets the limits on clients and the schedule`() {
        let later = spec(
            [PortAddress.key: "127.0.0.1:5433", "allow.from": "web:80", "allow.to": "none"], ports: [5433: 80])
        let kept = StandingPolicy.keepingProtections(of: later, in: spec([:], ports: [5432: 80]))
        #expect(kept == spec([PortAddress.key: "127.0.0.1:5432", "allow.from": "web:80"], ports: [5432: 80]))
        #expect(StandingPolicy.keepingProtections(of: job(["cron.schedule": "@daily"]), in: job([:])).isScheduledJob)
        #expect(StandingPolicy.keepingProtections(of: spec(["allow.from": "*:443"]), in: spec([:])) == spec([:]))
    }
}
