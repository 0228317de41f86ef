import APITypes
import SwarmCLI
import SwarmClient
import SwarmCore
import SwarmModel
import Testing

@Suite struct MigrationTests {
    /// A swarm's API responses. Each property is the content of a JSON array.
    private struct Swarm {
        var id: String
        var nodes = ""
        var networks = ""
        var configs = ""
        var secrets = ""
        var services = ""
        var tasks = ""
        var volumes = ""
        var status: [VolumeStatus] = []

        func inventory() throws -> SwarmInventory {
            let text = """
                {"Format":1,"Swarm":\(try JSONValue(encoding: Cluster(id: id, spec: ClusterSpec())).compact),
                "Nodes":[\(nodes)],"Networks":[\(networks)],"Configs":[\(configs)],"Secrets":[\(secrets)],
                "Services":[\(services)],"Tasks":[\(tasks)],"LogDrivers":["json-file"],"Volumes":[\(volumes)]}
                """
            var inventory = try SwarmInventory(document: JSONValue(parsing: Array(text.utf8)))
            for one in status { inventory.volumeStatus[one.name] = one }
            return inventory
        }

        mutating func fill(_ name: String, on node: String, generation: UInt64? = nil) {
            var one = VolumeStatus(name: name, state: generation == nil ? .untracked : .new)
            one.generation = generation
            one.otherCopies = [.init(.init(name: name, copy: nil, stack: nil, isEmpty: false), node: node)]
            status = [one]
        }
    }

    private var source = Swarm(id: "old")
    private var target = Swarm(id: "new")
    private var options = MigrationOptions()

    private func plan() throws -> MigrationPlan {
        try MigrationPlanner.plan(from: source.inventory(), to: target.inventory(), options: options)
    }
    private func lines() throws -> [String] { try plan().items.map(\.line) }
    private func steps() throws -> String { try plan().steps.joined(separator: "\n") }

    private func object(_ id: String, _ members: String) -> String {
        #"{"ID":"\#(id)","Version":{"Index":1},"CreatedAt":"2026-01-01T00:00:00Z","#
            + #""UpdatedAt":"2026-01-01T00:00:00Z",\#(members)}"#
    }
    private func node(_ id: String, _ name: String, labels: String = "", state: String = "ready") -> String {
        object(
            id,
            #""Spec":{"Labels":{\#(labels)},"Role":"manager","Availability":"active"},"Description":{"Hostname":"\#(name)","#
                + #""Platform":{},"Resources":{},"Engine":{},"TLSInfo":{}},"Status":{"State":"\#(state)","Addr":"192.0.2.1"}"#
        )
    }
    private func network(_ id: String, _ name: String, _ subnet: String, options: String = "") -> String {
        #"{"Id":"\#(id)","Name":"\#(name)","Scope":"swarm","Driver":"overlay","Options":{\#(options)},"#
            + #""IPAM":{"Driver":"default","Config":[{"Subnet":"\#(subnet)"}]}}"#
    }
    private func service(
        _ name: String, container: String = "", task: String = "", spec: String = #""Mode":{"Global":{}}"#,
        ports: String = ""
    ) -> String {
        object(
            name,
            #""Spec":{"Name":"\#(name)","TaskTemplate":{"ContainerSpec":{"Image":"busybox"\#(container)}\#(task)},\#(spec)},"#
                + #""Endpoint":{"Spec":{},"Ports":[\#(ports)]}"#)
    }
    private func task(of service: String) -> String {
        object(
            "t",
            #""Labels":{},"Spec":{},"ServiceID":"\#(service)","NodeID":"n1","DesiredState":"running","#
                + #""Status":{"Timestamp":"2026-01-01T00:00:00Z","State":"running","PortStatus":{}}"#)
    }
    private func createdService() throws -> ServiceSpec? {
        guard case .copy(.createService(let spec))? = try plan().items.last?.outcome else { return nil }
        return spec
    }

    /// A swarm with a service that refers to one object of each kind. Every ID ends in the suffix.
    private func populated(_ id: String, suffix: String) -> Swarm {
        Swarm(
            id: id, nodes: node("n" + suffix, "a", labels: #""disk":"ssd""#),
            networks: network("net" + suffix, "back", "10.0.1.0/24"),
            configs: object("c" + suffix, #""Spec":{"Name":"conf","Data":"eA=="}"#),
            secrets: object("s" + suffix, #""Spec":{"Name":"key","Labels":{"note":"it's"}}"#),
            services: service(
                "web",
                container: #","Configs":[{"ConfigID":"c\#(suffix)","ConfigName":"conf"}],"#
                    + #""Secrets":[{"SecretID":"s\#(suffix)","SecretName":"key"}]"#,
                task:
                    #","Networks":[{"Target":"net\#(suffix)"}],"Placement":{"Constraints":["node.id == n\#(suffix)"]}"#
                    .replacing(" == ", with: suffix == "1" ? " == " : "==")))
    }

    @Test mutating func `a service waits for its secret, and then gets the target's IDs`() throws {
        source = populated("old", suffix: "1")
        target.nodes = node("n2", "a")
        #expect(
            try lines() == [
                "label   node a: disk=ssd", "create  network back", "create  config conf",
                "skip    secret key: Docker does not reveal its value", "skip    service web: it needs secret key",
            ])
        #expect(try steps().contains(#"swarmctl secret create --label 'note=it'\''s' key FILE"#))

        let finished = try populated("new", suffix: "2").inventory()
        target.secrets = populated("new", suffix: "2").secrets
        let spec = try #require(try createdService())
        #expect(try PortableService.resolved(spec, with: .init(finished)) == finished.services[0].spec)
        #expect(throws: SwarmError.self) { try PortableService.resolved(spec, with: .init(target.inventory())) }
    }

    @Test mutating func `a repeated migration has nothing to do`() throws {
        (source, target) = (populated("old", suffix: "1"), populated("new", suffix: "2"))
        #expect(try lines().map { $0.prefix(6) } == Array(repeating: "exists", count: 5))
        #expect(try steps() == "")
    }

    @Test mutating func `objects that differ in the target are kept and reported`() throws {
        (source, target) = (populated("old", suffix: "1"), populated("new", suffix: "2"))
        target.nodes = node("n2", "a", labels: #""disk":"hdd""#)
        target.configs = target.configs.replacing("eA==", with: "eQ==")
        target.services = target.services.replacing("busybox", with: "alpine")
        #expect(try plan().items.filter(\.isSkipped).map(\.name) == ["a", "conf", "web"])
        #expect(try lines().last?.contains("TaskTemplate.ContainerSpec.Image") == true)
        target.services = ""
        #expect(try lines().last == "skip    service web: it needs config conf")
    }

    @Test mutating func `a subnet is kept unless it is taken, and encryption is never dropped`() throws {
        let allocated = #""com.docker.network.driver.overlay.vxlanid_list":"4097""#
        source.networks = [
            network("1", "a", "10.0.1.0/24"), network("2", "b", "10.0.2.0/24", options: allocated),
            network("0", "0", ""), network("3", "c", "10.0.3.0/24", options: #""encrypted":"""#),
        ].joined(separator: ",")
        target.networks = network("9", "other", "10.0.1.0/25")
        let bodies = try plan().items.compactMap { item -> NetworkBody? in
            if case .copy(.createNetwork(let body)) = item.outcome { body } else { nil }
        }
        #expect(bodies.map(\.Name) == ["b", "c", "0", "a"])
        #expect(bodies.map { $0.IPAM?.Config?.first?.Subnet } == ["10.0.2.0/24", "10.0.3.0/24", "", nil])
        #expect(bodies.map(\.Options) == [[:], ["encrypted": ""], [:], [:]])
        target.networks = network("9", "c", "10.0.3.0/24")
        #expect(try lines().contains { $0.hasPrefix("skip    network c: a network of that name exists and is not") })
    }

    @Test mutating func `nodes are matched by host name or by the user's mapping`() throws {
        source.nodes = node("n1", "a", labels: #""x":"1""#) + "," + node("n0", "a", labels: #""x":"0""#, state: "down")
        source.services = service("web", task: #","Placement":{"Constraints":["node.id==n1","node.hostname != a"]}"#)
        target.nodes = node("n2", "b")
        #expect(try plan().items.map(\.isSkipped) == [true, true])
        options.nodeNames = ["a": "b"]
        #expect(try lines().first == "label   node b: x=1")
        #expect(try createdService()?.taskTemplate.placement?.constraints == ["node.id==n2", "node.hostname!=b"])
        #expect(try steps().contains("Add or label a node for service web"))
        options.nodeNames = ["a": "missing"]
        #expect(throws: SwarmError.self) { try plan() }
    }

    @Test(arguments: [
        (#""Type":"bind","Source":"/srv/db""#, "a", true), (#""Type":"bind","Source":"/srv/db""#, "b", false),
        (#""Type":"bind","Source":"/srv/db","ReadOnly":true"#, "a", false),
        (#""Type":"bind","Source":"/var/run/docker.sock""#, "a", false), (#""Type":"volume","Source":"v""#, "a", false),
        (#""Type":"volume","Source":"v","VolumeOptions":{"DriverConfig":{"Options":{"device":":/x"}}}"#, "b", true),
    ])
    mutating func `two swarms do not write to the same data`(mount: String, host: String, isSkipped: Bool) throws {
        (source.nodes, target.nodes, source.tasks) = (node("n1", "a"), node("n2", host), task(of: "db"))
        source.services = service("db", container: #","Mounts":[{\#(mount),"Target":"/data"}]"#)
        target.fill("v", on: host)
        #expect(try plan().items.map(\.isSkipped) == [isSkipped])
        options.isSourceLive = false
        #expect(try lines() == ["create  service db"])
        (options.isSourceLive, options.allowsSharedData) = (true, true)
        #expect(try lines() == ["create  service db"])
    }

    @Test mutating func `a volume that was created by hand must be here before its service`() throws {
        (source.nodes, target.nodes, source.tasks) = (node("n1", "a"), node("n2", "b"), task(of: "db"))
        source.services = service("db", container: #","Mounts":[{"Type":"volume","Source":"v","Target":"/data"}]"#)
        source.volumes = #"{"Name":"v","Driver":"local","Options":{"device":"//nas/x","o":"user=a,password=hunter2"}}"#
        #expect(try lines().first?.contains("both swarms would write to volume v") == true)
        options.isSourceLive = false
        #expect(try lines().first?.hasPrefix("skip    service db: it needs volume v") == true)
        #expect(try steps().contains("--driver local --opt device=//nas/x --opt 'o=user=a,password=********' v"))
        #expect(try !steps().contains("tar"))
        target.volumes = #"{"Name":"v","Driver":"local","Options":null}"#
        #expect(try plan().items.map(\.isSkipped) == [true])
        target.volumes = source.volumes
        #expect(try lines() == ["create  service db"])
    }

    @Test mutating func `only volumes that are not here get a command that copies them`() throws {
        let mounts = [#""Source":"done","#, #""Source":"slot-{{.Task.Slot}}","#, ""].map {
            #"{"Type":"volume",\#($0)"Target":"/\#($0.count)"}"#
        }
        source.services = service("db", container: #","Mounts":[\#(mounts.joined(separator: ","))]"#)
        target.volumes = #"{"Name":"done","Driver":"local"}"#
        target.fill("done", on: "a")
        source.volumes = target.volumes + #",{"Name":"slot-1","Driver":"local"}"#
        let steps = try steps()
        #expect(steps.contains("Check that volume done") && !steps.contains("done:/data"))
        #expect(steps.contains("-v slot-1:/data:ro") && steps.contains("-v VOLUME:/data:ro"))
        #expect(steps.contains("anonymous volume at /0"))
    }

    @Test mutating func `a service waits for its volume, and starts where the data arrives`() throws {
        (source.nodes, target.nodes, source.tasks) = (node("n1", "a"), node("n2", "b"), task(of: "db"))
        let mount = #","Mounts":[{"Type":"volume","Source":"v","Target":"/data"}]"#
        source.services = service("db", container: mount, spec: #""Mode":{"Replicated":{"Replicas":1}}"#)
        #expect(try lines() == ["create  service db, which waits for the data of volume v"])
        #expect(try steps().contains("swarmctl volume start-empty v"))
        target.fill("v", on: "b")
        #expect(try lines() == ["create  service db"])
        target.fill("v", on: "b", generation: 1)
        target.services = source.services
        #expect(try lines() == ["adopt   volume v on b", "exists  service db"])
    }

    @Test(arguments: [
        (#"{"Type":"volume","Source":"v","Target":"/data"}"#, "busybox", true), ("", "postgres", true),
        (#"{"Type":"bind","Source":"/srv/db","Target":"/data"}"#, "postgres", true), ("", "redis", false),
        (#"{"Type":"volume","Source":"v","Target":"/tmp"}"#, "busybox", false),
    ])
    mutating func `data that no task can wait for holds its service back`(mount: String, image: String, isHeld: Bool)
        throws
    {
        (source.nodes, target.nodes, source.tasks) = (node("n1", "a"), node("n2", "b"), task(of: "db"))
        source.services = service("db", container: #","Mounts":[\#(mount)]"#).replacing("busybox", with: image)
        #expect(try plan().items.map(\.isSkipped) == [isHeld])
        options.acceptsDataLoss = true
        #expect(try lines() == ["create  service db"])
    }

    @Test mutating func `a global service differs from one with no replicas`() throws {
        source.services = service("web")
        target.services = service("web", spec: #""Mode":{"Replicated":{"Replicas":0}}"#)
        #expect(try lines() == ["skip    service web: it exists with another Mode, and is kept as it is"])
    }

    @Test mutating func `a job runs again only when it is named`() throws {
        source.services = service("job", spec: #""Mode":{"ReplicatedJob":{}}"#) + "," + service("web")
        #expect(try plan().items.map(\.isSkipped) == [true, false])
        options.services = ["job"]
        #expect(try lines() == ["create  service job"])
    }

    @Test mutating func `a selected stack brings only what it needs`() throws {
        source.networks = network("1", "proxy", "10.0.1.0/24") + "," + network("2", "other", "10.0.2.0/24")
        source.services =
            service("web") + ","
            + service(
                "shop_app", task: #","Networks":[{"Target":"1"}]"#,
                spec: #""Mode":{"Global":{}},"Labels":{"com.docker.stack.namespace":"shop"}"#)
        options.stacks = ["shop"]
        #expect(try lines() == ["create  network proxy", "create  service shop_app"])
        options.stacks = ["shpo"]
        #expect(throws: SwarmError.self) { try plan() }
    }

    @Test mutating func `the plan names ports, volumes, credentials and settings that need attention`() throws {
        let port = #"{"TargetPort":80,"PublishedPort":80}"#
        (source.nodes, target.nodes, source.tasks) = (node("n1", "a"), node("n2", "a"), task(of: "web"))
        source.services = service(
            "web", container: #","Future":1,"Mounts":[{"Type":"volume","Source":"v","Target":"/v"}]"#,
            task: #","LogDriver":{"Name":"awslogs"}"#,
            spec: #""Mode":{"Global":{}},"EndpointSpec":{"Ports":[\#(port)]}"#,
            ports: port + #",{"TargetPort":81,"PublishedPort":30000}"#
        ).replacing("busybox", with: "registry.example/app")
        for text in [
            "volume v on a", "Free port 80/tcp", "Docker chose 30000/tcp", "awslogs", "ContainerSpec.Future",
            "images on registry.example",
        ] {
            #expect(try steps().contains(text))
        }
        target.services = service("proxy", ports: port)
        target.fill("v", on: "a")
        #expect(try lines() == ["skip    service web: service proxy already publishes port 80/tcp here"])
    }

    @Test mutating func `a swarm is not migrated to itself`() {
        target.id = source.id
        #expect(throws: SwarmError.self) { try plan() }
    }
}
