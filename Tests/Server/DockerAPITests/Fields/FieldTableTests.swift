import APITypes
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

@Suite struct FieldTableTests {
    /// An update and a commit take only a part of their types, and are not here.
    private static let bodies: [(type: any (Decodable & SendableMetatype).Type, table: FieldTable)] = [
        (ContainerBody.self, .containerCreation), (ExecBody.self, .execCreation), (ExecStartBody.self, .execStart),
        (NetworkBody.self, .networkCreation), (ConnectionBody.self, .connection), (VolumeBody.self, .volumeCreation),
        (LoginBody.self, .login), (ServiceSpec.self, .service), (SecretSpec.self, .secret), (ConfigSpec.self, .config),
        (SwarmInitBody.self, .swarmInit), (SwarmJoinBody.self, .swarmJoin), (SwarmUnlockBody.self, .swarmUnlock),
        (NodeSpec.self, .node),
    ]

    private func isListed(_ path: ArraySlice<String>, in table: FieldTable) -> Bool {
        guard let name = path.first, name != "*" else { return true }
        let rest = path.dropFirst()
        switch table.rules[name] {
        case .used: return rest.allSatisfy { $0 == "*" }
        case .object(let inner): return isListed(rest, in: inner)
        case .map(let inner): return isListed(rest.dropFirst(), in: inner)
        case .ineffective: return true
        case nil: return false
        }
    }

    /// The paths of a table's fields, without the keys of maps.
    private func fields(of table: FieldTable, below parent: [String] = []) -> [(path: [String], isUsed: Bool)] {
        guard !table.matchesCase else { return [] }
        return table.rules.flatMap { name, rule -> [(path: [String], isUsed: Bool)] in
            let path = parent + [name]
            switch rule {
            case .used: return [(path, true)]
            case .object(let inner): return [(path, true)] + fields(of: inner, below: path)
            case .map(let inner): return [(path, true)] + fields(of: inner, below: path + ["*"])
            case .ineffective: return [(path, false)]
            }
        }
    }

    @Test func `each member of a request's type is listed, and each field that counts as used is decoded`() throws {
        for (type, table) in Self.bodies {
            let decoded = try MemberProbe.paths(of: type)
            let unlisted = decoded.filter { !isListed($0[...], in: table) }
            #expect(unlisted.isEmpty, "\(type): say in DockerAPI/Fields whether these take effect")
            let dropped = fields(of: table).filter { $0.isUsed && !decoded.contains($0.path) }.map(\.path)
            #expect(dropped.isEmpty, "\(type) does not decode these")
        }
    }

    @Test func `each listed field is read in any case`() {
        for (path, _) in RouteFields.all.values.compactMap(\.body).flatMap({ fields(of: $0) }) {
            let name = path.last ?? ""
            #expect(GoFieldNames.declaredName(of: name.uppercased(), in: path.dropLast().last) == name)
        }
    }

    private func findings(_ table: FieldTable, _ text: String) throws -> FieldFindings {
        var found = FieldFindings()
        found.check(body: try JSONValue(parsing: Array(text.utf8)), against: table)
        return found
    }

    private func subjects(_ table: FieldTable, _ text: String) throws -> [String] {
        try findings(table, text).warnings.map { String($0.prefix { $0 != " " }) }
    }

    @Test func `what clients always send, or copy from inspect, is silent`() throws {
        let bodies: [(FieldTable, String)] = [
            (
                .containerCreation,
                """
                {"Image":"a","OnBuild":null,"ArgsEscaped":true,"Future":{"a":[0,0],"b":""},"authconfig":{"a":"b"},
                "HostConfig":{"ContainerIDFile":"/id","Isolation":"default","UsernsMode":"host","MemorySwappiness":-1,
                "BlkioWeightDevice":[],"KernelMemory":0,"CpuCount":0,"SecurityOpt":["label=disable"],"Umask":null,
                "NetworkMode":"host","PortBindings":{},"Mounts":[{"Type":"bind","Consistency":"cached"}]},
                "NetworkingConfig":{"EndpointsConfig":{"n":{"GwPriority":0,"DriverOpts":{},"IPAddress":"10.0.0.2"}}}}
                """
            ),
            (.containerUpdate, #"{"Memory":1,"MemorySwappiness":-1,"OomKillDisable":false,"CgroupParent":""}"#),
            (.execCreation, #"{"Container":"c","Cmd":["ls"],"Detach":true}"#),
            (.networkCreation, #"{"CheckDuplicate":true,"Options":{"com.docker.network.bridge.enable_icc":"true"}}"#),
            (.networkCreation, #"{"ConfigOnly":true,"Options":{"parent":"eth0"}}"#),
            (.networkCreation, #"{"IPAM":{"Config":[{"AuxiliaryAddresses":{"a":"10.0.0.5"}}]}}"#),
            (.service, #"{"Mode":{"replicated":{"Replicas":1}},"TaskTemplate":{"Runtime":"container"}}"#),
            (.service, #"{"TaskTemplate":{"Resources":{"MemorySwappiness":-1,"Limits":{"NanoCpus":5}}}}"#),
            (.swarm, #"{"Raft":{"LogEntriesForSlowFollowers":500,"ElectionTick":10,"HeartbeatTick":0}}"#),
            (.login, #"{"Username":"u","password":"p","email":"e"}"#),
        ]
        for (table, text) in bodies {
            let found = try findings(table, text)
            #expect(found.warnings == [] && found.refusal == nil, "\(text)")
        }
    }

    @Test func `a field without effect is named by its path, once`() throws {
        let container = """
            {"Memory":5,"HostConfig":{"kernelmemory":5,"Umask":0,"Mounts":[{"New":1},{"New":2}]},
            "NetworkingConfig":{"EndpointsConfig":{"n":{"DriverOpts":{"k":""}}}}}
            """
        #expect(
            try subjects(.containerCreation, container) == [
                "Memory", "HostConfig.KernelMemory", "HostConfig.Umask", "HostConfig.Mounts.New",
                "NetworkingConfig.EndpointsConfig.n.DriverOpts.k",
            ])
        #expect(try subjects(.containerUpdate, #"{"Memory":1,"Ulimits":[{"Name":"nofile"}]}"#) == ["Ulimits"])
        let network = #"{"Driver":"overlay","Options":{"encrypted":"","encrytped":"","parent":"eth0"}}"#
        #expect(try subjects(.networkCreation, network) == ["Options.encrytped", "Options.parent"])
    }

    @Test func `isolation between containers is refused only where Docker would provide it`() throws {
        let options = #""Options":{"com.docker.network.bridge.enable_icc":"false"}"#
        #expect(try findings(.networkCreation, "{\(options)}").refusal != nil)
        for member in [#""Driver":"overlay""#, #""Name":"docker_gwbridge""#] {
            let found = try findings(.networkCreation, "{\(member),\(options)}")
            #expect(found.refusal == nil && found.warnings.count == 1)
        }
    }

    @Test func `warnings are bounded, hold no values or control characters, and hide no refusal`() throws {
        let long = String(repeating: "x", count: 5000)
        let members = (0..<100).map { #""\#($0)\r\n\#(long)":"hunter2""# }.joined(separator: ",")
        let found = try findings(.volumeCreation, #"{\#(members),"ClusterVolumeSpec":{"Group":"g"}}"#)
        #expect(found.warnings.count == FieldFindings.warningsMax + 1 && found.refusal != nil)
        for warning in found.warnings {
            #expect(warning.count < 200 && !warning.contains("hunter2") && warning.utf8.allSatisfy { $0 >= 0x20 })
        }
    }
}
