import SwarmModel
import Testing

@testable import Compose

@Suite struct StorageHandoverTests {
    @Test(arguments: [
        (Mount(type: "volume", source: "data"), Mount(source: "data"), true),
        (Mount(type: "bind", source: "/srv/db/"), Mount(type: "bind", source: "/srv/db"), true),
        (Mount(type: "bind", source: "/srv"), Mount(type: "bind", source: "/srv/db"), true),
        (Mount(type: "bind", source: "/srv/db"), Mount(type: "bind", source: "/srv/db2"), false),
        (Mount(type: "bind", source: "/data"), Mount(source: "data"), false),
        (Mount(source: "data", readOnly: true), Mount(source: "data"), false),
        (Mount(target: "/anonymous"), Mount(target: "/anonymous"), false),
    ])
    func `a pruned service goes first only if its storage gets another writer`(old: Mount, new: Mount, isFirst: Bool) {
        let names: [String] = StorageHandover.predecessors(among: [spec("old", old)], of: [spec("new", new)])
        #expect(names == (isFirst ? ["old"] : []))
    }

    private func spec(_ name: String, _ mount: Mount) -> ServiceSpec {
        var spec: ServiceSpec = ServiceSpec(name: name)
        spec.taskTemplate.containerSpec = ContainerSpec(image: "db")
        spec.taskTemplate.containerSpec?.mounts = [mount]
        return spec
    }
}
