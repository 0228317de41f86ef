import SwarmCore
import SwarmModel
import Testing

@testable import SwarmDaemon

@Suite struct RuntimeSettingTests {
    @Test func `programs and shims are named, and the node advertises them`() throws {
        let file = "SWARMD_ADD_RUNTIME=crun=/usr/bin/crun,nvidia=nvidia-container-runtime,io.containerd.kata.v2\n"
        let runtimes: NodeRuntimes = try DaemonConfiguration(
            arguments: ["--default-runtime", "crun", "--allow-runtime", "io.containerd.kata.v2"], environment: [:],
            fileText: file
        ).runtimes
        #expect(runtimes.all.map(\.isShim) == [false, false, false, true])
        #expect(try runtimes.runtime(named: nil).target == "/usr/bin/crun")
        #expect(try runtimes.runtime(named: "io.containerd.runc.v2").name == "runc")
        var node = NodeDescription()
        node.engine.plugins = runtimes.plugins
        let names: [String] = runtimes.all.map(\.name)
        #expect(names.allSatisfy(node.hasRuntime) && !node.hasRuntime("runsc"))
        #expect(names.filter(node.allowsRuntime) == ["crun", "io.containerd.kata.v2"])
    }

    @Test(arguments: [("", "crun", true), ("runc", "runc", true), ("crun", "crun", true), ("box", "box", false)])
    func `a usable crun is the default, and no way out of a sandbox`(chosen: String, used: String, isFree: Bool) throws
    {
        var runtimes: NodeRuntimes = try DaemonConfiguration(
            arguments: ["--add-runtime", "box=/box"], environment: ["SWARMD_DEFAULT_RUNTIME": chosen], fileText: nil
        ).runtimes
        runtimes.useCrun(at: "/usr/bin/crun")
        var node = NodeDescription()
        node.engine.plugins = runtimes.plugins
        #expect(try runtimes.runtime(named: nil).name == used)
        #expect(["runc", "crun"].allSatisfy { runtimes.isAllowed($0) == isFree && node.allowsRuntime($0) == isFree })
    }

    @Test(arguments: [
        (["--add-runtime", "crun"], "must be NAME=PATH"), (["--add-runtime", "crun="], "must be NAME=PATH"),
        (["--add-runtime", "crun=bin/crun"], "absolute path"), (["--add-runtime", "a=/a --debug"], "no arguments"),
        (["--add-runtime", "runc=/a"], "is reserved"), (["--add-runtime", "a=/a,a=/b"], "is given twice"),
        (["--default-runtime", "runsc"], "no such runtime"), (["--allow-runtime", "runsc"], "no such runtime"),
    ])
    func `a wrong setting is refused`(arguments: [String], words: String) {
        let error = #expect(throws: SwarmError.self) {
            try DaemonConfiguration(arguments: arguments, environment: [:], fileText: nil)
        }
        #expect(error?.message.contains(words) == true)
    }
}
