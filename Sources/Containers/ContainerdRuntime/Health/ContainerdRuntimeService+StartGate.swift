import Execution
import HostSystem
import Ports
import SwarmCore
import SwarmModel

/// Reads what a ``StartGate`` decides by.
extension ContainerdRuntimeService {
    /// A standalone container is checked as in Docker, and a sandbox hides its sockets.
    func hasStartGate(_ id: String) -> Bool {
        configuration.prober != nil && table[id].record?.standalone == nil && !isSandboxed(id)
    }

    func startGateAllowsCheck(in id: String, isEarly: Bool) async -> Bool {
        guard let record = table[id].record else { return !isEarly }
        let exposed: [TaskPort] = (record.imagePorts ?? []).compactMap { TaskPort($0) }
        let signs: StartGate.Signs? = await startSigns(of: record)
        let age: Duration = Self.wallTime() - (record.startedAt ?? record.createdAt)
        return StartGate(expected: record.expectedPorts, exposed: exposed).allowsCheck(
            isEarly: isEarly, signs, age: age)
    }

    private func startSigns(of record: ContainerRecord) async -> StartGate.Signs? {
        guard let pid = table[record.id].pid, case .container(_, let namespace, _) = record.probeLocation(pid: pid),
            let all = try? await processes(record.id),
            let sockets = await configuration.prober?.sockets(in: namespace, of: all.map(\.pid))
        else { return nil }
        // An init's first child is the main process. The later ones are orphans.
        let main: Int? = record.spec.initProcess == true ? all.filter { $0.ppid == pid }.map(\.pid).min() : pid
        let programs: [String] = (all.filter { $0.pid == main } + all.filter { $0.pid != main }).map { process in
            String(process.command.prefix { $0 != " " })
        }
        // The fourth column has the flags, where only a listening socket has this one.
        let hasUnixListener: Bool = (TextFile.read("/proc/\(pid)/net/unix") ?? "").split(separator: "\n").contains {
            $0.split(separator: " ").dropFirst(3).first == "00010000"
        }
        return StartGate.Signs(sockets: sockets, hasUnixListener: hasUnixListener, programs: programs)
    }
}
