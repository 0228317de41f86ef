import APITypes
import SwarmModel
import Testing

@testable import Compose

@Suite struct UnappliedEditTests {
    private func stack(network: String = "", volume: String = "") throws -> StackSpecs {
        try specs(
            """
            services:
              a: {image: x, networks: [n], volumes: ['data:/d']}
              b: {image: x, networks: [n], volumes: ['data:/d']}
            networks: {n: {\(network)}}
            volumes: {data: {\(volume)}}
            """)
    }

    @Test(arguments: [
        ("internal: true", "internal"), ("attachable: true", "attachable"), ("enable_ipv6: true", "enable_ipv6"),
        ("labels: {a: b}", "labels.a"), ("driver: bridge", "driver"), ("driver_opts: {mtu: 1400}", "driver_opts.mtu"),
        ("ipam: {config: [subnet: 10.9.0.0/24]}", "ipam.config"),
    ])
    func `each key of a network that exists is named`(edit: String, key: String) throws {
        let edited: StackSpecs = try stack(network: edit)
        let lines: [String] = warnings(edited, over: VersionTests.deployed(try stack()))
        #expect(lines.count == 1 && lines.joined().hasPrefix("network st_n: the file's \(key)"), "\(lines)")
        #expect(warnings(edited, over: VersionTests.deployed(edited)) == [])
    }

    @Test func `what an engine does not keep of a network is no difference`() throws {
        let kept: StackSpecs = try stack(network: "ipam: {config: [subnet: 10.9.0.0/24]}")
        let wanted: StackSpecs = try stack(
            network: "ipam: {options: {a: b}, config: [{subnet: 10.9.0.0/24, aux_addresses: {h: 10.9.0.5}}]}")
        #expect(warnings(wanted, over: VersionTests.deployed(kept)) == [])
    }

    @Test(arguments: [
        ("driver_opts: {o: 'password=old'}", "driver_opts: {o: 'password=hunter2'}", "driver_opts.o"),
        ("driver_opts: {type: nfs}", "", "driver_opts.type"), ("", "driver: rclone", "driver"),
        ("", "labels: {a: b}", "labels.a"), ("labels: {a: b}", "", "labels.a"),
        ("external: true, name: st_data", "driver_opts: {type: nfs}", "driver_opts.type"),
        ("", "driver: local", nil), ("", "name: other, driver: rclone", nil),
        ("driver: rclone", "external: true, name: st_data", nil),
    ])
    func `each key of a volume that services use is named once`(old: String, new: String, key: String?) throws {
        let state: StackState = VersionTests.deployed(try stack(volume: old))
        let lines: [String] = warnings(try stack(volume: new), over: state)
        #expect(lines.map { $0.hasPrefix("volume st_data: the new \(key ?? "") is not") } == (key == nil ? [] : [true]))
        #expect(!lines.joined().contains("hunter2"))
    }

    @Test func `the nodes' answer decides, before and after the edit`() throws {
        let edited: StackSpecs = try stack(volume: "driver_opts: {type: nfs}")
        var answer: VolumeComparison = VolumeComparison()
        answer.isComplete = true
        #expect(warnings(edited, over: VersionTests.deployed(try stack()), onNodes: answer) == [])
        answer.differences = [VolumeComparison.Difference(name: "st_data", node: "node2", keys: ["driver_opts.type"])]
        let lines: [String] = warnings(edited, over: VersionTests.deployed(edited), onNodes: answer)
        #expect(lines.joined().contains("driver_opts.type is not applied on node2"))
    }

    @Test func `a volume made by hand may have more than the file asks for`() throws {
        let existing = VolumeDefinition(name: "st_data", driver: "local", options: ["type": "nfs"], labels: ["a": "b"])
        let wanted: [VolumeDefinition] = UnappliedEdits.comparableVolumes(of: try stack().services.map(\.spec))
        #expect(wanted.map { $0.differences(from: existing) } == [[]])
    }

    private func warnings(
        _ specs: StackSpecs, over state: StackState, onNodes: VolumeComparison = VolumeComparison()
    ) -> [String] {
        UnappliedEdits(specs, over: state, onNodes: onNodes).warnings
    }
}
