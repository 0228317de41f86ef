import Logging
import SwarmCore

/// Puts the installed containerd in place of the running one, between calls, and with all containers running.
struct ContainerdUpgrade: Sendable {
    enum Outcome: Sendable, Equatable {
        case current
        /// Calls are under way, or containerd is just starting.
        case postponed
        /// The running one stays until the files change again.
        case refused(RuntimeCondition.Notice)
    }

    let supervisor: ContainerdSupervisor
    let client: ContainerdClient
    let logger: Logger
    /// Gets the containers that have ended while no containerd ran, before any call goes on.
    let report: @Sendable ([String: ShimWaits.Exit]) async -> Void

    /// With `isForced`, calls that are under way are cut off.
    func run(to installed: ProgramFile?, isForced: Bool) async -> Outcome {
        guard let running = await supervisor.program else { return .postponed }
        guard let installed else { return refusal("no containerd is installed") }
        guard installed != running else { return .current }
        let new: ProgramVersion?
        do { new = try await installed.version() } catch { return refusal(error.message) }
        let old: ProgramVersion? = try? await running.version()
        let bundles: String = supervisor.bundleDirectory(of: client.namespace)
        // It would take their shims for dead, and kill the containers.
        if let old, let new, new.isOfEarlierSeries(than: old), (try? Directory.names(in: bundles))?.isEmpty == false {
            return .refused(
                RuntimeCondition.Notice(
                    message: "containerd \(old) keeps running, because the installed \(new) is older and may not be "
                        + "able to take over its containers",
                    remedy: "drain the node and reboot it, or install the newer containerd again"))
        }
        guard await client.gate.close(isForced: isForced) else { return .postponed }
        defer { client.gate.open() }
        logger.info(
            "containerd was replaced on the disk; restarting it. Containers keep running",
            metadata: ["from": "\(old?.description ?? "unknown")", "to": "\(new?.description ?? "unknown")"])
        let waits: ShimWaits? = try? await BlockingWork.run { ShimWaits(bundles: bundles) }
        var outcome: Outcome = .current
        do { if try await !supervisor.replace(with: installed) { outcome = .postponed } } catch {
            outcome = refusal(error.message)
        }
        await report(waits?.exits() ?? [:])
        return outcome
    }

    private func refusal(_ reason: String) -> Outcome {
        .refused(
            RuntimeCondition.Notice(
                message: "a containerd that is no longer on the disk keeps running, and none would start after a "
                    + "reboot: \(reason)",
                remedy: "install a containerd that works: `apt-get install --reinstall containerd`, or containerd.io"))
    }
}
