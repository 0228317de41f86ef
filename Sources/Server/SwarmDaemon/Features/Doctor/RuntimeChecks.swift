import ContainerdRuntime
import HostSystem
import Reports

/// What `doctor` says of the programs that run containers, after a trial container.
enum RuntimeChecks {
    /// A trial that takes longer goes on, and the last one's result is reported.
    private static let trialTimeout: Duration = .seconds(3)

    static func findings(of runtime: any NodeRuntime, _ state: DaemonState) async -> [Finding] {
        guard state.runtimeError == nil else { return [] }
        _ = await Deadline.value(within: trialTimeout) { await runtime.condition(afterTrial: true) }
        let condition: RuntimeCondition = await runtime.condition(afterTrial: false)
        let remedy: String =
            state.startsContainerd
            ? "install containerd and runc again, both from one source; swarmd notices that within seconds"
            : "restart the containerd that swarmd was given with --containerd, as after each of its upgrades"
        let fault: Finding? = condition.fault.map {
            .problem(.runtime, "this node cannot start containers, and gets no new tasks: \($0)", remedy: remedy)
        }
        return [fault, condition.notice.map { .note(.runtime, $0.message, remedy: $0.remedy) }].compactMap { $0 }
    }
}
