import Reports
import Store
import SwarmCore
import SwarmModel

/// Why a task ended, or was told to, as far as the store shows.
enum TaskEnding: Hashable {
    enum Failure: Hashable {
        case exit, outOfMemory, nodeMemory, nodeDisk, filledDisk, unhealthy, image, mount, port, command, other
        case imageLookup
        case registry(RegistryRefusal)

        fileprivate static let byReason: [StatusReason: Failure] = [
            .exited: .exit, .outOfMemory: .outOfMemory, .unhealthy: .unhealthy, .noSuchImage: .image,
            .mountFailed: .mount, .portInUse: .port, .commandFailed: .command, .nodeOutOfMemory: .nodeMemory,
            .nodeDiskFull: .nodeDisk, .filledDisk: .filledDisk, .imageLookupFailed: .imageLookup,
            .registryLimit: .registry(.limit), .loginRefused: .registry(.loginRefused),
            .loginRequired: .registry(.loginRequired),
        ]
    }

    /// The process exited with code 0.
    case completed
    case failed(Failure, code: Int?)
    /// The manager stopped the task. The text follows "was stopped".
    case stopped(String)

    /// Begins the detail that repeats the health check's output from the task's error.
    static let healthQuote = "The check's output: "
    static let healthRemedy =
        "Fix the application or its health check. If it only starts slowly, raise --health-start-period."

    private static let signals: [Int: String] = [
        1: "SIGHUP", 2: "SIGINT", 3: "SIGQUIT", 4: "SIGILL", 5: "SIGTRAP", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE",
        9: "SIGKILL", 10: "SIGUSR1", 11: "SIGSEGV", 12: "SIGUSR2", 13: "SIGPIPE", 14: "SIGALRM", 15: "SIGTERM",
        24: "SIGXCPU", 25: "SIGXFSZ", 31: "SIGSYS",
    ]

    /// Returns nil unless the task ended by itself.
    init?(ownEndOf task: SwarmTask) {
        guard [.complete, .failed, .rejected].contains(task.status.state), !task.status.isNodeUnsuitable
        else { return nil }
        let failure = task.status.reason.flatMap { Failure.byReason[$0] } ?? .other
        let hasExited = [.exit, .outOfMemory, .nodeMemory, .filledDisk, .unhealthy].contains(failure)
        let code = hasExited ? task.status.containerStatus?.exitCode : nil
        self = task.status.state == .complete ? .completed : .failed(failure, code: code)
    }

    init(of task: SwarmTask, successor: SwarmTask?, _ context: ExplainContext) {
        self = Self(ownEndOf: task) ?? .stopped(Self.stopReason(of: task, successor: successor, context))
    }

    private static func stopReason(of task: SwarmTask, successor: SwarmTask?, _ context: ExplainContext) -> String {
        if task.status.isRedirected { return "because its node had no disk space for it" }
        if task.status.isNodeUnsuitable {
            return "because its node no longer met its constraints or reservations"
        }
        if let id = task.preemptor {
            let name: String? = context.store.tasks[id].flatMap {
                context.audience.seesTask($0) ? context.name($0) : nil
            }
            return "by preemption, to make room for \(name ?? "a task") with a higher priority"
        }
        if task.status.reason == .fenced, let fence = task.activeFence {
            return "by fencing, because its node was out of reach, and \(fence.storage) has one writer at a time"
        }
        if task.status.reason == .fenced { return "by fencing, because its node did not renew its lease" }
        if task.isAbandoned == true { return "because its node went down" }
        if task.status.state == .orphaned { return "because its node was lost (\(task.status.message ?? "orphaned"))" }
        if task.missedDeadline == true { return "because it missed the update's deadline" }
        if task.desiredState == .remove { return "because its service was scaled down or removed" }
        if successor?.move?.original == task.id, successor?.move?.state == .completed {
            return "because rebalancing moved its slot to another node"
        }
        if task.move?.state == .cancelled || task.move?.state == .failed, task.evictionDeadline == nil {
            return "because its move to this node was given up"
        }
        if let operation = volumeOperation(thatStopped: task, context) {
            return "for a \(operation.action.rawValue) of its volumes"
        }
        if task.evictionDeadline != nil { return "because its node was drained" }
        if let replacement = task.replacement, replacement.outcome == .cancelled {
            return "because the \(replacement.reason.rawValue) no longer needed it, and the previous task stayed"
        }
        if task.isCanary == true { return "as a canary that was rolled back or moved" }
        if let successor,
            !successor.spec.meansSame(as: task.spec) || successor.options.needsNewTasks(for: task.options)
        {
            return "and replaced with another version of the service"
        }
        if context.store.nodes[task.nodeID ?? ""]?.spec.availability == "drain" { return "on a node that is drained" }
        return "by the manager, which does not record why; a drain or an update does that"
    }

    /// Finished operations are kept for an hour.
    private static func volumeOperation(thatStopped task: SwarmTask, _ context: ExplainContext) -> VolumeOperation? {
        guard let names = task.volumeClaims?.map(\.name) else { return nil }
        let time = task.hasEnded ? task.status.timestamp : context.now
        return context.store.volumes.operations.last { operation in
            operation.phase != .preparing && operation.backup?.mode ?? .stop == .stop
                && operation.names.contains(where: names.contains) && operation.startedAt <= time
                && time <= operation.endedAt ?? context.now
        }
    }

    var isFailure: Bool { if case .failed = self { true } else { false } }

    var reason: String {
        switch self {
        case .completed: "completed"
        case .stopped: "stopped"
        case .failed(.exit, _): "exited"
        case .failed(.outOfMemory, _), .failed(.nodeMemory, _): "out-of-memory"
        case .failed(.nodeDisk, _): "node-disk-full"
        case .failed(.filledDisk, _): "filled-disk"
        case .failed(.unhealthy, _): "health-check-failed"
        case .failed(.image, _), .failed(.imageLookup, _): "image-unavailable"
        case .failed(.registry(let refusal), _): refusal.rawValue
        case .failed(.mount, _): "mount-failed"
        case .failed(.port, _): "port-in-use"
        case .failed(.command, _): "command-not-started"
        case .failed(.other, _): "failed"
        }
    }

    var exit: Explanation.Exit? {
        if self == .completed { return Explanation.Exit(code: 0, signal: nil, isOutOfMemory: false) }
        guard case .failed(let failure, let code?) = self else { return nil }
        let signal = code > 128 ? Self.signals[code - 128] : nil
        return Explanation.Exit(
            code: code, signal: signal, isOutOfMemory: [.outOfMemory, .nodeMemory].contains(failure))
    }

    /// What follows the name of one task, and of several.
    var verbs: (singular: String, plural: String) {
        func was(_ rest: String) -> (String, String) { ("was \(rest)", "were \(rest)") }
        func both(_ text: String) -> (String, String) { (text, text) }
        let code = exit.map { "code \($0.code)" + ($0.signal.map { ", \($0)" } ?? "") } ?? "an unknown code"
        return switch self {
        case .stopped(let reason): was("stopped \(reason)")
        case .completed, .failed(.exit, _): both("exited with \(code)")
        case .failed(.outOfMemory, _): both("ran out of memory (\(code))")
        case .failed(.nodeMemory, _): was("killed because the node ran out of memory (\(code))")
        case .failed(.nodeDisk, _): both("found no room on the node's disk")
        case .failed(.filledDisk, _): was("killed for filling the node's disk")
        case .failed(.unhealthy, _): was("stopped after failing the health check (\(code))")
        case .failed(.image, _), .failed(.imageLookup, _): both("could not get the image")
        case .failed(.registry(.limit), _): both("could not get the image, because the registry limits pulls")
        case .failed(.registry(.loginRefused), _): both("could not get the image with an expired or wrong login")
        case .failed(.registry(.loginRequired), _): was("denied access to the image")
        case .failed(.mount, _): both("could not mount a volume or path")
        case .failed(.port, _): both("could not open a published port")
        case .failed(.command, _): both("could not start the command")
        case .failed(.other, _): both("failed")
        }
    }

    func details(of task: SwarmTask, _ context: ExplainContext) -> [String] {
        guard case .failed(let failure, let code) = self else { return [] }
        let text = context.shown(task.status.errorCause ?? "", of: [task.spec])
        switch failure {
        case .exit:
            if code == 126 { return ["Shells use code 126 for a command that is not executable."] }
            if code == 127 { return ["Shells use code 127 for a command that was not found."] }
            return exit?.signal.map { ["That code usually means that the signal \($0) ended the process."] } ?? []
        case .outOfMemory: return [Self.memoryLimit(of: task)]
        case .unhealthy: return ProbeOutput.quoted(in: text).map { [Self.healthQuote + $0] } ?? []
        case .nodeMemory:
            let limit: Int64 = task.spec.resources?.limits?.memoryBytes ?? 0
            return [
                limit > 0 ? "It had not reached its own limit of \(Wording.bytes(limit))." : Self.memoryLimit(of: task)
            ]
        case .filledDisk:
            return [
                "It wrote into the disk's reserve, outside its volumes. The files that it changed last are not kept."
            ]
        case .image, .imageLookup, .registry, .mount, .port, .command, .nodeDisk, .other: return ["Error: \(text)"]
        }
    }

    private static func memoryLimit(of task: SwarmTask) -> String {
        guard let limit = task.spec.resources?.limits?.memoryBytes, limit > 0 else {
            return "The task has no memory limit, so its node ran out of memory."
        }
        return "Its memory limit is \(Wording.bytes(limit))."
    }

    func remedies(for task: SwarmTask, _ context: ExplainContext) -> [String] {
        let (service, node) = (context.serviceName(of: task), context.nodeName(task.nodeID))
        func update(_ flags: String) -> String { context.update(service, flags) }
        let registry: String = ImageReference(task.spec.containerSpec?.image ?? "")?.domain ?? "REGISTRY"
        let logIn: String = "run `swarmctl login \(registry)` and \(update("--with-registry-auth"))"
        switch self {
        case .stopped: return []
        case .completed:
            guard task.jobIteration == nil, task.spec.restartCondition == "any" else { return [] }
            return [
                "A service's command must keep running in the foreground. For a command that finishes, use a job or "
                    + update("--restart-condition on-failure") + "."
            ]
        case .failed(.outOfMemory, _) where task.spec.resources?.limits?.memoryBytes ?? 0 > 0:
            return ["Raise the limit with \(update("--limit-memory BYTES")), or make the application use less."]
        case .failed(.outOfMemory, _), .failed(.nodeMemory, _):
            return ["Reserve what the task needs with \(update("--reserve-memory BYTES")), and limit other tasks."]
        case .failed(.nodeDisk, _): return ["On node \(node), \(NodePressure.disk.remedy)."]
        case .failed(.filledDisk, _):
            return ["Make the application write less, or log to its standard output. Put data to keep into a volume."]
        case .failed(.unhealthy, _): return [Self.healthRemedy]
        case .failed(.image, _):
            return ["Check the image's name and tag. For a private image, run \(update("--with-registry-auth"))."]
        case .failed(.imageLookup, _):
            return ["Check the image's name, and that node \(node) reaches whoever did not answer."]
        case .failed(.registry(.limit), _):
            return ["Wait for the limit to end, or start swarmd with --registry-mirror. For a higher limit, \(logIn)."]
        case .failed(.registry(.loginRefused), _):
            return ["To renew the login, \(logIn). For logins that expire, give the nodes a credential helper."]
        case .failed(.registry(.loginRequired), _):
            return ["Check the image's name. If it is private, \(logIn), with a login that may read it."]
        case .failed(.mount, _):
            return [
                "Make the mount's source available on node \(node), or constrain the service to nodes that have it."
            ]
        case .failed(.port, _): return ["Run `swarmctl doctor` on node \(node) to see which process holds the port."]
        case .failed(.command, _): return ["Check that the command exists in the image and is executable."]
        case .failed(.exit, _):
            guard context.audience.seesOutput else { return ["Ask someone who may read logs for the task's log."] }
            return ["Read the task's whole log with `swarmctl service logs \(task.id)`."]
        case .failed(.other, _): return ["The swarmd log on node \(node) may have more."]
        }
    }
}
