import APITypes
import Foundation
import Testing

@testable import SwarmCLI

/// The daemon may miss any field of these bodies, so their types do not make the client send one.
@Suite struct SharedBodyTests {
    private func json(_ body: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(body), as: UTF8.self)
    }

    @Test func `a detached container is sent with its zero values`() throws {
        let known = ContainerFlags.all + [Flag("detach", short: "d", .bool, "")]
        let flags = try FlagParser(known, interspersed: false).parse(["-d", "busybox"])
        let expected: String =
            #"{"AttachStderr":false,"AttachStdin":false,"AttachStdout":false,"Env":[],"ExposedPorts":{},"#
            + #""HostConfig":{"AutoRemove":false,"NetworkMode":"default","PortBindings":{},"Privileged":false,"#
            + #""ReadonlyRootfs":false},"Image":"busybox","Labels":{},"OpenStdin":false,"StdinOnce":false,"Tty":false}"#
        #expect(try json(ContainerCreation(flags: flags, arguments: flags.arguments).body()) == expected)
    }

    @Test func `a network is sent with its zero values`() throws {
        let body = NetworkBody(name: "n", driver: "overlay", addressing: .init(driver: "d", options: [:], ranges: []))
        let expected: String =
            #"{"Attachable":false,"ConfigOnly":false,"Driver":"overlay","#
            + #""IPAM":{"Config":[],"Driver":"d","Options":{}},"#
            + #""Ingress":false,"Internal":false,"Labels":{},"Name":"n","Options":{},"Scope":""}"#
        #expect(try json(body) == expected)
    }

    @Test func `an update names only what changes`() throws {
        var host = ContainerBody.Host()
        host.RestartPolicy = try ContainerBody.RestartRule("always")
        #expect(try json(host) == #"{"RestartPolicy":{"MaximumRetryCount":0,"Name":"always"}}"#)
    }

    @Test func `a container's ulimit needs all its fields`() {
        let data = Data(#"{"Ulimits":[{"Name":"nofile","Soft":1}]}"#.utf8)
        #expect(throws: DecodingError.self) { try JSONDecoder().decode(ContainerBody.Host.self, from: data) }
    }
}
