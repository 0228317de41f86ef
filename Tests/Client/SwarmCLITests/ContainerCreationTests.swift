import APITypes
import Foundation
import SwarmCLI
import SwarmClient
import SwarmCore
import Testing

/// What `run` and `create` send.
@Suite struct ContainerCreationTests {
    /// Parses as they do, through their own declarations.
    private static func body(_ words: [String], environment: [String: String] = [:]) throws -> JSONValue {
        let parsed = try FlagParser(ContainerFlags.all, interspersed: false).parse(words + ["busybox", "ls", "-l"])
        let creation = ContainerCreation(flags: parsed, arguments: parsed.arguments, environment: environment)
        return try JSONValue(encoding: try creation.body())
    }

    private static func part(_ body: JSONValue, _ path: [String]) -> String? {
        path.reduce(body as JSONValue?) { $0?[$1] }?.compact
    }

    @Test func `without flags nearly everything is left to the engine`() throws {
        let body = try Self.body([])
        #expect(Self.part(body, ["Image"]) == #""busybox""# && Self.part(body, ["Cmd"]) == #"["ls","-l"]"#)
        #expect(
            Self.part(body, ["HostConfig"])
                == #"{"AutoRemove":false,"NetworkMode":"default","PortBindings":{},"Privileged":false,"ReadonlyRootfs":false}"#)
        #expect(body["AttachStdout"]?.isTrue == true && body["AttachStdin"]?.isTrue == false)
        #expect(body["NetworkingConfig"] == nil && body["Healthcheck"] == nil && body["Volumes"] == nil)
    }

    struct Line: Sendable, CustomTestStringConvertible {
        /// What is written before the image.
        var words: String
        /// Where its effect is, member by member.
        var path: String
        var expected: String
        var testDescription: String { words }

        init(_ words: String, _ path: String, _ expected: String) {
            (self.words, self.path, self.expected) = (words, path, expected)
        }
    }

    static let lines = [
        Line("--expose 90-91/udp -p 8080:80", "ExposedPorts", #"{"80/tcp":{},"90/udp":{},"91/udp":{}}"#),
        Line("-p 127.0.0.1:8080:80", "HostConfig.PortBindings", #"{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"8080"}]}"#),
        Line("-p [::1]:8080:80", "HostConfig.PortBindings", #"{"80/tcp":[{"HostIp":"::1","HostPort":"8080"}]}"#),
        Line("--network app --ip6 fd00::5", "NetworkingConfig.EndpointsConfig.app.IPAMConfig", #"{"IPv6Address":"fd00::5"}"#),
        Line("-v /data -v vol:/v:ro", "Volumes", #"{"/data":{}}"#),
        Line("-v /data -v vol:/v:ro -v ./a/../b:/b", "HostConfig.Binds", #"["vol:/v:ro","/home/me/b:/b"]"#),
        Line("--network app --ip 10.1.2.3 --network-alias x", "NetworkingConfig.EndpointsConfig.app",
            #"{"Aliases":["x"],"IPAMConfig":{"IPv4Address":"10.1.2.3"}}"#),
        Line("--network name=a,ip=10.1.2.3,mac-address=02:42:ac:11:99:0a --net b", "NetworkingConfig.EndpointsConfig",
            #"{"a":{"IPAMConfig":{"IPv4Address":"10.1.2.3"},"MacAddress":"02:42:ac:11:99:0a"},"b":{}}"#),
        Line("--network name=a,alias=x --net b", "HostConfig.NetworkMode", #""a""#),
        Line("--network app --link db:store", "NetworkingConfig.EndpointsConfig.app.Links", #"["db:store"]"#),
        Line("--link db:store", "HostConfig.Links", #"["db:store"]"#),
        Line("--health-cmd true --health-interval 5s --health-retries 2", "Healthcheck",
            #"{"Interval":5000000000,"Retries":2,"Test":["CMD-SHELL","true"]}"#),
        Line("--no-healthcheck", "Healthcheck", #"{"Test":["NONE"]}"#),
        Line("--add-host db=10.0.0.1 --add-host six:::1", "HostConfig.ExtraHosts", #"["db:10.0.0.1","six:::1"]"#),
        Line("--memory 64m --memory-swap -1", "HostConfig.MemorySwap", "-1"),
        Line("--memory-reservation 8m", "HostConfig.MemoryReservation", "8388608"),
        Line("--cpu-period 50000 --cpus 0.5", "HostConfig.NanoCpus", "500000000"),
        Line("--pids-limit 9", "HostConfig.PidsLimit", "9"),
        Line("--stop-timeout 3", "StopTimeout", "3"),
        Line("--dns 1.1.1.1 --dns-opt ndots:1 --dns-option debug", "HostConfig.DnsOptions", #"["debug","ndots:1"]"#),
        Line("--device /dev/zero:/dev/nothing:r", "HostConfig.Devices",
            #"[{"CgroupPermissions":"r","PathInContainer":"/dev/nothing","PathOnHost":"/dev/zero"}]"#),
        Line("--security-opt label=disable --security-opt systempaths=unconfined", "HostConfig.MaskedPaths", "[]"),
        Line("--security-opt label=disable --security-opt systempaths=unconfined", "HostConfig.SecurityOpt",
            #"["label=disable"]"#),
        Line("--restart on-failure:3", "HostConfig.RestartPolicy", #"{"MaximumRetryCount":3,"Name":"on-failure"}"#),
        Line("-a stdout", "AttachStderr", "false"), Line("--entrypoint=", "Entrypoint", #"[""]"#),
        Line("--annotation a=b --sysctl net.x=1", "HostConfig.Annotations", #"{"a":"b"}"#),
        Line("-e A=1 -e HOME -e NONE", "Env", #"["A=1","HOME=/home/me","NONE"]"#),
    ]

    @Test(arguments: lines)
    func `every flag finds its place`(line: Line) throws {
        let body = try Self.body(
            line.words.split(separator: " ").map(String.init), environment: ["PWD": "/home/me", "HOME": "/home/me"])
        #expect(Self.part(body, line.path.split(separator: ".").map(String.init)) == line.expected)
    }

    @Test func `files of variables and labels come before single ones`() throws {
        let path = FileManager.default.temporaryDirectory.path + "/labels-\(UUID().uuidString)"
        try Data("# a comment\nk=file\nbare\nonly=here\n".utf8).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        let body = try Self.body(["--label-file", path, "-l", "k=line", "--env-file", path, "-e", "k=line"])
        #expect(Self.part(body, ["Labels"]) == #"{"k":"line","only":"here"}"#)
        #expect(Self.part(body, ["Env"]) == #"["only=here","k=line"]"#)
    }

    @Test(arguments: [
        ("--restart always --rm", "conflicting options: cannot specify both --restart and --rm"),
        ("--no-healthcheck --health-cmd x", "--no-healthcheck conflicts with --health-* options"),
        ("--health-timeout -1s", "--health-timeout cannot be negative"),
        ("--expose 1:2", "invalid port format for --expose: 1:2"),
        ("--expose 91-90", "invalid range format for --expose: 91-90, error: invalid range specified for port: 91-90"),
        ("--pull often", "invalid pull option: 'often': must be one of \"always\", \"missing\" or \"never\""),
        ("--mac-address 02:42:zz", "02:42:zz is not a valid mac address"),
        ("--network host --network app",
            "conflicting options: cannot attach both user-defined and non-user-defined network-modes"),
        ("--network a --network a", "network \"a\" is specified multiple times"),
        ("--network name=a,ip=1.2.3.4 --ip 1.2.3.5",
            "conflicting options: cannot specify both --ip and per-network IPv4 address"),
        ("--network-alias x", "network-scoped aliases are only supported for user-defined networks"),
        ("--pid container:", "--pid: invalid PID mode"), ("--uts x", "--uts: invalid UTS mode"),
        ("--memory-swappiness 101", "invalid value: 101. Valid memory swappiness range is 0-100"),
        ("--security-opt nonsense", "invalid --security-opt: \"nonsense\""),
        ("--device zero", "zero is not an absolute path"), ("--device /dev/zero:/x:q", "bad mode specified: q"),
        ("--storage-opt size", "invalid storage option"),
    ])
    func `what does not fit is refused in docker's words`(words: String, expected: String) {
        #expect(complaint { _ = try Self.body(words.split(separator: " ").map(String.init)) } == expected)
    }

    @Test(arguments: [
        ("--attach=x", "invalid argument \"x\" for \"-a, --attach\" flag: valid streams are STDIN, STDOUT and STDERR"),
        ("--device-cgroup-rule=c 1:3", "invalid argument \"c 1:3\" for \"--device-cgroup-rule\" flag: invalid device cgroup "
            + "format 'c 1:3'"),
        ("--link=a:b:c", "invalid argument \"a:b:c\" for \"--link\" flag: bad format for links: a:b:c"),
    ])
    func `flags check their own values`(word: String, expected: String) {
        #expect(throws: UsageError(expected)) { try FlagParser(ContainerFlags.all).parse([word]) }
    }

    @Test func `flags are declared once`() {
        #expect(Set(ContainerFlags.all.map(\.name)).count == ContainerFlags.all.count)
        let short = ContainerFlags.all.compactMap(\.short)
        #expect(Set(short).count == short.count)
    }

    @Test func `ports are shown as docker shows them`() throws {
        let ports = PortMappings(
            try JSONValue(
                parsing: Array(
                    #"""
                    {"100/tcp":[{"HostIp":"0.0.0.0","HostPort":"32768"}],"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"8080"},
                    {"HostIp":"::","HostPort":"8080"}],"81/tcp":null}
                    """#.utf8)))
        #expect(
            try ports.lines(nil, of: "web")
                == ["80/tcp -> 0.0.0.0:8080", "80/tcp -> [::]:8080", "100/tcp -> 0.0.0.0:32768"])
        #expect(try ports.lines("100", of: "web") == ["0.0.0.0:32768"])
        #expect(complaint { _ = try ports.lines("81/tcp", of: "web") } == "Error: No public port '81/tcp' published for web")
        #expect(
            complaint { _ = try ports.lines("x", of: "web") }
                == "Error: invalid port (x): strconv.ParseUint: parsing \"x\": invalid syntax")
    }
}
