package import EngineHTTP
import NIOCore
import NIOHTTP1
import Ports
import SwarmCore
package import SwarmNode

/// A TCP connection to a port of a container. Releasing it closes it.
package protocol PortConnection: Sendable {
    /// Copies bytes both ways until both directions have ended. `output` gets an empty array at the end of its own.
    func exchange(input: RequestBody, output: @escaping @Sendable ([UInt8]) async throws -> Void) async throws
}

/// Connects a client to a port on a container's loopback interface.
///
/// The client's bytes go as they are. The container's come in Docker's stdout frames, and an empty frame marks their
/// end, because a hijacked connection cannot be closed in that direction alone.
package struct PortForwardRoute: Sendable {
    /// Connects inside the network namespace at the given path, or in the node's own for nil.
    package typealias Connector = @Sendable (_ port: UInt16, _ namespace: String?) async throws -> any PortConnection

    private let routes: EngineRoutes
    private let connect: Connector

    package init(_ node: any ControlPlane, connect: @escaping Connector) {
        (routes, self.connect) = (EngineRoutes(node: node), connect)
    }

    package func add(to router: inout Router) {
        // Lets a client find out that it would be refused before it starts to listen.
        router.on(.GET, "/swarmd/containers/{id}/port-forward", access: .exec, stacks: .filtered) { request in
            _ = try await routes.findToEnter(request)
            return Response(.noContent)
        }
        router.on(.POST, "/swarmd/containers/{id}/port-forward", access: .exec, stacks: .filtered) { request in
            let container = try await routes.findToEnter(request)
            let text = request.value("port") ?? ""
            guard let port = UInt16(text), port > 0 else {
                throw SwarmError(.invalidArgument, "invalid port \(JSONString.quoted(text)): must be from 1 to 65535")
            }
            let connection = try await open(port, of: container)
            let isUpgrade = request.head.headers.contains(name: "upgrade")
            var headers: HTTPHeaders = ["Content-Type": "application/vnd.docker.multiplexed-stream"]
            if isUpgrade { headers.add(contentsOf: [("Connection", "Upgrade"), ("Upgrade", "tcp")]) }
            return Response(
                isUpgrade ? .custom(code: 101, reasonPhrase: "UPGRADED") : .ok, headers: headers,
                body: .hijack { raw in
                    try await connection.exchange(input: raw.input) { bytes in
                        try await raw.output.write(ExecFraming.frame(.stdout, bytes, isTTY: false))
                    }
                })
        }
    }

    private func open(_ port: UInt16, of container: ContainerInfo) async throws -> any PortConnection {
        guard container.state == .running, let pid = container.pid else {
            throw SwarmError(.conflict, "container \(container.name) is not running")
        }
        let namespace: String? =
            switch container.request?.network {
            case .namespace(let path)?: path
            case .host?: nil
            case .none?, nil: "/proc/\(pid)/ns/net"
            }
        do { return try await connect(port, namespace) } catch {
            throw APIError(.badGateway, "cannot connect to port \(port) of \(container.name): \(error)")
        }
    }
}
