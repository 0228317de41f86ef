import NIOHTTP1
import Ports
import Store
import SwarmModel
import Testing

/// The ways by which an operator could become root on a node.
@Suite struct HostAccessTests {
    private static let needsAdmin = #"the right \"administer\" (role admin)"#
    private static let exec = #"{"Cmd":["sh"]}"#

    enum Opening: CaseIterable {
        case privileged, bind, device, hostProcesses, hostNetwork, capability, unconfined, boundVolume, lostRecord
        case otherRuntime

        func apply(to runtime: inout EmptyRuntime) {
            var (info, host) = (runtime.storedContainers[0], HostSettings())
            switch self {
            case .privileged: host.isPrivileged = true
            case .bind: info.mounts = [ContainerMount(type: "bind", source: "/", destination: "/h", isWritable: false)]
            case .device: host.devices = [DeviceMapping(hostPath: "/dev/sda", containerPath: "/d", access: "r")]
            case .hostProcesses: host.pidMode = "host"
            case .hostNetwork: info.request?.network = .host
            case .capability: info.request?.spec.capabilityAdd = ["CAP_SYS_ADMIN"]
            case .unconfined: host.securityOptions = ["seccomp=unconfined"]
            case .boundVolume:
                runtime.storedVolumes[0].options = ["type": "none", "o": "bind", "device": "/"]
                info.mounts = [
                    ContainerMount(type: "volume", name: "ours_volume", source: "", destination: "/v", isWritable: true)
                ]
            case .otherRuntime: (info.runtime, info.isRuntimeAllowed) = ("nvidia", false)
            case .lostRecord: info.request = nil
            }
            info.request?.taskHost = host
            runtime.storedContainers[0] = info
        }
    }

    @Test(arguments: Opening.allCases)
    func `only an admin enters a container that reaches its node`(opening: Opening) async {
        let api = TwoStacks.api(.operator, change: opening.apply)
        let base = "/containers/ours_container"
        let requests: [(HTTPMethod, String)] = [
            (.POST, "\(base)/exec"), (.POST, "/exec/id-ours-exec/start"), (.POST, "\(base)/attach"),
            (.GET, "\(base)/attach/ws"), (.HEAD, "\(base)/archive?path=/"), (.GET, "\(base)/archive?path=/"),
            (.PUT, "\(base)/archive?path=/"),
        ]
        for (method, uri) in requests {
            let (status, body) = await api.call(method, uri, Self.exec)
            #expect(status == 403 && body.contains(Self.needsAdmin), "\(uri)")
        }
        #expect(await TwoStacks.api(.admin, change: opening.apply).call(.POST, "\(base)/exec", Self.exec).status == 201)
        let limited = TwoStacks.api(.admin, stacks: ["ours"], change: opening.apply)
        #expect(await limited.call(.POST, "\(base)/exec", Self.exec).status >= 403)
    }

    @Test func `an operator enters an isolated container, but without privileges`() async {
        let api = TwoStacks.api(.operator, stacks: ["ours"]) { runtime in
            runtime.storedVolumes[0].options = [:]
            runtime.storedContainers[0].mounts = [
                ContainerMount(type: "volume", name: "ours_volume", source: "", destination: "/v", isWritable: true)
            ]
            runtime.storedExecs[0].request.privileged = true
        }
        #expect(await api.call(.POST, "/containers/ours_container/exec", Self.exec).status == 201)
        let privileged = await api.call(.POST, "/containers/ours_container/exec", #"{"Cmd":["sh"],"Privileged":true}"#)
        #expect(privileged.body.contains(Self.needsAdmin))
        #expect(await api.call(.POST, "/exec/id-ours-exec/start").body.contains(Self.needsAdmin))
    }

    @Test(arguments: [
        ("/volumes/create", #"{"Name":"v","DriverOpts":{"type":"none","o":"bind","device":"/"}}"#),
        ("/volumes/create", #"{"Name":"v","Driver":"local","DriverOpts":{"type":"ext4","device":"/dev/sda1"}}"#),
        ("/images/load", ""), ("/images/create?fromSrc=-", ""), ("/images/a/tag?repo=b", ""), ("/images/a/push", ""),
        ("/commit?container=ours_container", ""), ("/containers/create", ""),
    ])
    func `an operator cannot prepare a root container`(uri: String, body: String) async {
        #expect(await TwoStacks.api(.operator).call(.POST, uri, body).body.contains(Self.needsAdmin))
        #expect(await TwoStacks.api(.admin).call(.POST, uri, body).status != 403)
    }

    @Test func `an operator may create a plain volume and list processes in the usual forms`() async {
        let api = TwoStacks.api(.operator)
        #expect(await api.call(.POST, "/volumes/create", #"{"Name":"v"}"#).status != 403)
        #expect(await api.call(.GET, "/containers/ours_container/top?ps_args=aux").status != 403)
        #expect(await api.call(.GET, "/containers/ours_container/top?ps_args=axe").body.contains(Self.needsAdmin))
    }

    @Test func `an operator drains a node but does not promote it`() async throws {
        let worker = Node(id: "n2", spec: NodeSpec(role: "worker"), status: NodeStatus(state: "ready"))
        let api = TestAPI(role: .operator, objects: [.node(worker)])
        let uri = "/nodes/n2/update?version=\(try #require(api.node.snapshot().nodes["n2"]).version.index)"
        let promotion = await api.call(.POST, uri, #"{"Role":"manager","Availability":"active","Labels":{}}"#)
        #expect(promotion.status == 403 && promotion.body.contains(Self.needsAdmin))
        #expect(await api.call(.POST, uri, #"{"Role":"worker","Availability":"drain","Labels":{}}"#).status == 200)
        let spec = api.node.snapshot().nodes["n2"]?.spec
        #expect(spec?.role == "worker" && spec?.availability == "drain")
    }

    @Test func `a deployer cannot create a local network`() async {
        let (status, body) = await TestAPI(role: .deployer).call(.POST, "/networks/create", #"{"Name":"lan"}"#)
        #expect(status == 403 && body.contains(#"the right \"operate\" (role operator)"#))
    }
}
