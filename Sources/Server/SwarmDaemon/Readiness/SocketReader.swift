import ContainerdRuntime
import Execution
import LinuxNetwork
import Ports
import SwarmModel

/// Reads the sockets of real containers.
struct SocketReader: Sendable {
    let runtime: ContainerdRuntimeService
    private let kernel: ListenerReader = ListenerReader()

    init(_ runtime: ContainerdRuntimeService) { self.runtime = runtime }

    @concurrent func read(_ watches: [PortWatch]) async -> [ListenerSchedule.Reading] {
        var readings: [ListenerSchedule.Reading] = watches.map { _ in .failed }
        var queries: [(index: Int, query: ListenerReader.Query)] = []
        for (index, watch) in watches.enumerated() {
            guard let owner = await owner(of: watch) else { continue }
            let tcp: [UInt16] = watch.ports.keys.filter { !$0.isUDP }.map(\.number)
            queries.append((index, ListenerReader.Query(owner, tcpPorts: tcp, needsUDP: tcp.count < watch.ports.count)))
        }
        for (index, found) in zip(queries.map(\.index), await kernel.read(queries.map(\.query))) {
            let sockets: [BoundSocket]? = found?.map { BoundSocket($0.address, TaskPort($0.port, isUDP: $0.isUDP)) }
            let isVisible: Bool = sockets?.contains { watches[index].ports[$0.port] != nil } == true
            if !isVisible, await runtime.isSandboxed(watches[index].containerID) {
                readings[index] = .hidden
            } else if let sockets {
                readings[index] = .sockets(sockets)
            }
        }
        return readings
    }

    private func owner(of watch: PortWatch) async -> ConnectionCounter.Owner? {
        if let path = watch.namespace { return .namespace(path: path) }
        guard await runtime.isResponsive() else { return nil }
        return (try? await runtime.processes(watch.containerID)).map { .processes($0.map(\.pid)) }
    }
}
