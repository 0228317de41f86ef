import CDI
import SwarmCore
import SwarmModel
import Testing

@Suite struct DeviceCatalogTests {
    /// Each device is `NAME=NODE,NODE`, and sets the variable `GOT` to its name.
    private func file(_ devices: String, path: String = "/etc/cdi/a.yaml", extra: String = "") throws -> CDIFile {
        var text = "---\ncdiVersion: 0.5.0\nkind: example.com/gpu\ncontainerEdits:\n  env: [GOT=shared]\n\(extra)\n"
        text += "devices:\n"
        for device in devices.split(separator: " ").map({ $0.split(separator: "=") }) {
            text += "- name: \(device[0])\n  containerEdits:\n    env:\n    - GOT=\(device[0])\n    deviceNodes:\n"
            for node in device[1].split(separator: ",") { text += "    - path: /dev/\(node)\n" }
        }
        return try CDIFile(Array(text.utf8), path: path)
    }

    private func got(_ catalog: DeviceCatalog, _ claims: String..., reserved: [String]? = nil) throws -> [Substring] {
        let names = reserved?.map { "example.com/gpu=" + $0 }
        return try catalog.edits(for: claims.map(DeviceClaim.init), reserved: names).environment.map { $0.dropFirst(4) }
    }

    @Test(arguments: [
        ("0=a 1=b GPU-a=a GPU-b=b all=a,b", "GPU-a GPU-b"),
        ("0=a GPU-a=a all=a", "GPU-a"),
        ("all=dxg", "all"),
        ("0=ctl,a 1=ctl,b 2=ctl,c pair=ctl,a,b,link all=ctl,a,b,c", "0 1 2"),
        ("0:0=a,c1,c2 0:1=a,c3,c4 MIG-x=a,c1,c2 1=b all=a,b,c1,c2,c3,c4", "0:1 MIG-x 1"),
        ("0=a,card GPU-a=a,card 0:0=a,c1 0:1=a,c2 1=b", "0:0 0:1 1"),
        ("whole=a x=a,c1 z=a,c2", "x z"),
    ])
    func `hardware counts once`(devices: String, units: String) throws {
        let catalog = DeviceCatalog([[try file(devices)]])
        #expect(catalog.offered.units.map(\.value).joined(separator: " ") == units)
        #expect(catalog.offered.count == devices.split(separator: " ").count && catalog.problems == [])
    }

    @Test func `a divided GPU stands for its partitions`() throws {
        let offered = DeviceCatalog([[try file("0=a,card GPU-a=a,card 0:0=a,c1 0:1=a,c2 1=b")]]).offered
        #expect(offered.first { $0.name == "GPU-a" }?.units == ["0:0", "0:1"])
    }

    @Test func `a container gets the shared edits once, and those of the names that it used`() throws {
        let catalog = DeviceCatalog([[try file("0=a 1=b GPU-a=a GPU-b=b all=a,b")]])
        #expect(try got(catalog, "gpu=all") == ["shared", "all"])
        #expect(try got(catalog, "example.com/gpu=1") == ["shared", "1"])
        #expect(try got(catalog, "gpu:1", "gpu=0") == ["shared", "0", "GPU-b"])
        for claim in ["gpu:3", "gpu=2", "nvidia.com/gpu=all"] {
            #expect(throws: SwarmError.self) { try got(catalog, claim) }
        }
    }

    @Test func `a task gets only what was reserved for it`() throws {
        let catalog = DeviceCatalog([[try file("0=a 1=b all=a,b")]])
        #expect(try got(catalog, "gpu:1", reserved: ["1"]) == ["shared", "1"])
        #expect(try got(catalog, "gpu=all", reserved: ["0"]) == ["shared", "0"])
        #expect(throws: SwarmError.self) { try got(catalog, "gpu:1", reserved: ["2"]) }
        #expect(throws: SwarmError.self) { try got(catalog, "gpu:1", reserved: []) }
    }

    @Test func `a later directory wins, and two files of one directory conflict`() throws {
        let (first, second) = (try file("0=a 1=b"), try file("0=c", path: "/run/cdi/b.yaml"))
        let edits = try DeviceCatalog([[first], [second]]).edits(for: [DeviceClaim("gpu=0")], reserved: nil)
        #expect(edits.nodes.map(\.path) == ["/dev/c"])
        let conflict = DeviceCatalog([[first, second]])
        #expect(conflict.offered.map(\.name) == ["1"] && conflict.problems.count == 1)
    }

    @Test func `a device without its node, or with an edit that cannot be applied, is refused`() throws {
        let lost = DeviceCatalog([[try file("0=a 1=b all=a,b")]], missingNodes: ["/dev/a"])
        #expect(lost.offered.map(\.name) == ["1"])
        #expect(throws: SwarmError.self) { try got(lost, "gpu=all") }
        let catalog = DeviceCatalog([[try file("0=a", extra: "  intelRdt: {closID: x}")]])
        let error = #expect(throws: SwarmError.self) { try got(catalog, "gpu=0") }
        #expect(catalog.offered == [] && error?.message.contains("intelRdt") == true)
    }

    @Test func `JSON is read with tabs and escapes`() throws {
        let text = """
            {\n\t"cdiVersion":"1.0.0",\n\t"kind": "example.com\\/fpga",\n\t"devices": [{"name":"a","containerEdits":{
            \t\t"additionalGids":[0,44],"deviceNodes":[{"path":"/dev/x","type":"c","major":1,"minor":5}]}}]\n}
            """
        let file = try CDIFile(Array(text.utf8), path: "a.json")
        let edits = try DeviceCatalog([[file]]).edits(for: [DeviceClaim("fpga:1")], reserved: nil)
        #expect(edits.groups == [44] && edits.nodes.first?.number?.minor == 5 && file.requiredNodes == [])
    }

    @Test(arguments: [
        "[]", "[{name: a}]", "[{name: a b, containerEdits: {env: [A=1]}}]", "[{name: a, containerEdits: {env: [A]}}]",
        "[{name: a, containerEdits: {hooks: [{hookName: later, path: /x}]}}]", "[{",
        "[{name: a, containerEdits: {deviceNodes: [{path: /dev/a, permissions: x}]}}]",
        "[{name: a, containerEdits: {deviceNodes: [{path: /dev/a, major: -1}]}}]",
    ])
    func `a bad file is refused with its line`(devices: String) {
        let text = "cdiVersion: 0.6.0\nkind: example.com/gpu\ndevices: \(devices)"
        let error = #expect(throws: SwarmError.self) { try CDIFile(Array(text.utf8), path: "a.yaml") }
        #expect(error?.message.hasPrefix("a.yaml:3:") == true)
    }
}
