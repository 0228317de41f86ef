import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import SwarmCore
import SwiftProtobuf
import Testing

@testable import ContainerdRuntime

@Suite(.serialized, .enabled(if: getuid() == 0, "needs root")) struct ContainerdTransportTests {
    private func ask(_ client: ContainerdClient, _ options: CallOptions = ContainerdClient.slow) async throws {
        #expect(try await !client.version.version(Google_Protobuf_Empty(), options: options).version.isEmpty)
    }

    private func eventually(_ condition: () throws -> Bool) async throws {
        let deadline = ContinuousClock.now + .seconds(30)
        while try !condition(), ContinuousClock.now < deadline { try await Task.sleep(for: .milliseconds(20)) }
        try #require(try condition())
    }

    /// The connections that the server has accepted and not closed.
    private func connections(to socket: String) throws -> Int {
        let file = try #require(fopen("/proc/thread-self/net/unix", "r"))
        defer { fclose(file) }
        var (line, count) = ([CChar](repeating: 0, count: 512), -1)
        while fgets(&line, 512, file) != nil { count += strstr(line, socket + "\n") == nil ? 0 : 1 }
        return count
    }

    @Test func `the same client works after each restart of containerd`() async throws {
        try await withContainerd { supervisor, base in
            let client = try ContainerdClient(socket: supervisor.socket)
            defer { client.shutdown() }
            try await ask(client)
            for _ in 1...2 {
                let text = try String(contentsOfFile: base + "/run/containerd/containerd.pid", encoding: .utf8)
                kill(try #require(pid_t(text.filter(\.isNumber))), SIGKILL)
                try await eventually { try connections(to: supervisor.socket) <= 0 }
                try await containerd("Version") { try await ask(client) }
            }
        }
    }

    @Test func `a long call outlives the change of connections, and none is left open`() async throws {
        try await withContainerd { supervisor, _ in
            let client = try ContainerdClient(socket: supervisor.socket)
            let stored: Int64 = try await client.content.write { writer in
                for _ in 0..<(4 * ContainerdTransport.callsPerConnection) { try await ask(client) }
                try await eventually { try connections(to: supervisor.socket) == 2 }
                try await writer.write(.with { ($0.action, $0.ref, $0.data) = (.write, "upload", Data([7])) })
            } onResponse: { response in
                try await response.messages.reduce(0) { $1.offset }
            }
            #expect(stored == 1)
            client.shutdown()
            try await eventually { try connections(to: supervisor.socket) == 0 }
        }
    }

    @Test func `without containerd a call fails at once, or at its deadline if it waits`() async throws {
        let socket = "/tmp/swarm-no-containerd-\(getpid()).sock"
        let client = try ContainerdClient(socket: socket)
        defer { client.shutdown() }
        let refusal = await #expect(throws: RPCError.self) { try await ask(client, .defaults) }
        #expect(refusal?.code == .unavailable)
        #expect(refusal?.message.hasPrefix("cannot connect to \(socket)") == true)
        let timeout = await #expect(throws: RPCError.self) {
            try await ask(client, ContainerdClient.within(.milliseconds(300)))
        }
        #expect(timeout?.code == .deadlineExceeded)
    }
}
