import APITypes
import SwarmCLI
import SwarmModel
import Testing

@Suite struct DataPreflightTests {
    private static func spec(_ name: String, _ image: String, volume: String? = nil) -> ServiceSpec {
        var spec = ServiceSpec(name: name)
        spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1))
        spec.taskTemplate.containerSpec = ContainerSpec(image: image)
        spec.taskTemplate.containerSpec?.mounts = volume.map { [Mount(type: "volume", source: $0, target: "/data")] }
        return spec
    }

    @Test func `only a change of mounts or of their users is rehearsed`() {
        for volume in [nil, "data"] {
            let old: ServiceSpec = Self.spec("web", "v1", volume: volume)
            var scaled: ServiceSpec = old
            scaled.mode.replicated?.replicas = 2
            #expect(!Self.spec("web", "v2", volume: volume).mayHarmData(after: old))
            #expect(Self.spec("web", "v1", volume: "other").mayHarmData(after: old))
            #expect(scaled.mayHarmData(after: old) == (volume != nil))
        }
    }

    @Test func `an earlier manager's findings count only for a risky change, and shared uploads never`() {
        var report = RehearsalReport()
        let found: [(RehearsalReport.Kind, String)] = [
            (.outage, "db"), (.secondWriter, "web"), (.dataLoss, "cache"), (.secondWriter, "db"), (.dataLoss, "web"),
        ]
        report.findings = found.map { RehearsalReport.Finding(.harm, $0, services: [$1], "") }
        let risky: [ServiceSpec] = [Self.spec("db", "postgres"), Self.spec("web", "nginx")]
        #expect(report.dataHarms(ofChanging: risky) == Array(report.findings.suffix(2)))
        report.findings[2].needsConsent = true
        report.findings[4].needsConsent = false
        #expect(report.dataHarms(ofChanging: risky).flatMap(\.services) == ["cache", "db"])
    }
}
