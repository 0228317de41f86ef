import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

/// The `--change` values of an import or a commit.
struct ChangedConfigurationTests {
    static let cases: [([String], String)] = [
        ([], "{}"),
        (["ENV PATH=/bin MODE=live"], #"{"Env":["PATH=/bin","MODE=live"]}"#),
        (["ENV A b c=d", #"env B="x y" C='$A' D=$A\ e"#], #"{"Env":["A=b c=d","B=x y","C=$A","D=b c=d e"]}"#),
        (["ENV A=1\nENV B=2 \\", "A=3"], #"{"Env":["A=3","B=2"]}"#),
        ([#"LABEL "a b"="c d" e="#, "LABEL f g h"], #"{"Labels":{"a b":"c d","e":"","f":"g h"}}"#),
        (["ENV A=b c $d", #"LABEL a=it's \ "x"#], #"{"Env":["A=b c $d"],"Labels":{"a":"it's \\ \"x"}}"#),
        (["EXPOSE 53/UDP 80-81"], #"{"ExposedPorts":{"53/udp":{},"80/tcp":{},"81/tcp":{}}}"#),
        (["VOLUME /a /b", #"VOLUME ["/c d"]"#], #"{"Volumes":{"/a":{},"/b":{},"/c d":{}}}"#),
        (["CMD [ -f x ] && y"], #"{"Cmd":["/bin/sh","-c","[ -f x ] && y"]}"#),
        ([#"CMD ["a"]"#, #"ENTRYPOINT ["b"]"#], #"{"Cmd":["a"],"Entrypoint":["b"]}"#),
        (["WORKDIR /a", "WORKDIR b", "USER\t1:2"], #"{"User":"1:2","WorkingDir":"/a/b"}"#),
        (["STOPSIGNAL SIGINT"], #"{"StopSignal":"SIGINT"}"#),
        (["HEALTHCHECK --interval=2s CMD x"], #"{"Healthcheck":{"Interval":2000000000,"Test":["CMD-SHELL","x"]}}"#),
        (["ONBUILD RUN make"], #"{"OnBuild":["RUN make"]}"#),
    ]

    @Test(arguments: cases) func `changes are read as a Dockerfile`(changes: [String], expected: String) throws {
        let changed = try ChangedConfiguration(changes)
        let file = ImageFile(
            architecture: "amd64", os: "linux", config: changed.configuration,
            rootfs: .init(type: "layers", diffIDs: []))
        let written: String? = try JSONValue(parsing: try changed.encode(file))["config"]?.compact
        #expect(written == expected)
    }

    @Test func `a commit's changes start from the container's configuration`() throws {
        var base = ImageConfiguration()
        (base.env, base.entrypoint, base.cmd) = (["A=1", "PATH=/bin", "A=2"], ["init"], ["serve"])
        (base.labels, base.healthcheck) = (["a": "b"], HealthConfig(test: ["NONE"]))
        var expected: ImageConfiguration = base
        (expected.env, expected.entrypoint) = (["PATH=/opt:/bin", "A=23"], nil)
        let changes: [String] = ["ENV PATH=/opt:$PATH A=${A}3", "ENTRYPOINT []"]
        #expect(try ChangedConfiguration(changes, to: base).configuration == expected)
        #expect(try ChangedConfiguration([#"ENTRYPOINT ["other"]"#], to: base).configuration.cmd == nil)
    }

    @Test(arguments: [
        ("NONSENSE x", "unknown instruction"), ("CMD", "needs an argument"), ("ENV A", "quote a value"),
        ("RUN true", "RUN is not a valid change command"), ("FROM scratch", "FROM is not a valid change command"),
        ("EXPOSE http", "invalid port"), ("USER \"b", "no closing"), ("CMD [1]", "only strings"),
    ])
    func `an invalid change is refused with its reason`(change: String, reason: String) {
        let error = #expect(throws: SwarmError.self) { try ChangedConfiguration([change]) }
        #expect(error?.code == .invalidArgument)
        #expect(error?.description.contains(reason) == true)
    }
}
