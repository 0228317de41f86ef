import Ports
import Store
import SwarmCore
import SwarmModel

/// The containers of a task and of its sidecars share a namespace, and start and stop in the stated order.
struct SidecarOrderCheck {
    let node: SimulatedNode

    func checkStart(of id: String) throws(Violation) {
        guard let container = node.containers[id], let task = container.assigned, let partner = task.partnerID else {
            return
        }
        guard let other = node.containers.values.first(where: { $0.task == partner }),
            other.info.request?.network == container.info.request?.network
        else { throw Violation(text: "\(task.containerName) starts outside its partner's namespace") }
        if task.options.sidecarOrder == .after, other.info.state == .created {
            throw Violation(text: "\(task.containerName) starts before its partner")
        }
    }

    /// A task that has been replaced while its node was down may be stopped in a hurry.
    func checkSignal(to id: ObjectID, _ truth: ObjectStore) throws(Violation) {
        guard let task = truth.tasks[id], task.sidecars != nil, task.isAbandoned != true else { return }
        if let name = running(beside: id).first(where: { $0.options.sidecarOrder == .after })?.containerName {
            throw Violation(text: "\(task.containerName) is signalled before \(name) has stopped")
        }
    }

    /// A task's end frees its address and its volumes, which its sidecars have too.
    func checkEnd(of task: SwarmTask) throws(Violation) {
        guard let left = running(beside: task.id).first(where: { task.needsSidecar($0.serviceID) }) else { return }
        throw Violation(text: "\(task.containerName) has ended while \(left.containerName) runs")
    }

    private func running(beside id: ObjectID) -> [SwarmTask] {
        node.containers.values.filter { $0.info.state == .running }.compactMap(\.assigned).filter { $0.partnerID == id }
            .sorted { $0.id < $1.id }
    }
}
