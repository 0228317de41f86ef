import Diagnostics
import DockerAPI
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The short forms of objects in the watch stream. Only their messages can hold something that viewers may not see.
enum Summaries {
    /// Nil if viewers may see the whole message.
    static func redacted(_ message: String?, of tasks: [TaskSpec]) -> String? {
        message.map { Redaction.status($0, of: tasks) }.flatMap { $0 == message ? nil : $0 }
    }

    static func cluster(_ view: ManagerView) -> RawJSON {
        var object: JSONValue = [:]
        object.add("ID", view.store.cluster?.id)
        object.add("NodeID", view.nodeID)
        object.add("LeaderID", view.leaderID)
        return RawJSON(object)
    }

    static func node(_ node: Node) -> RawJSON {
        var object: JSONValue = [:]
        object.add("ID", node.id)
        object.add("Version", node.version.index)
        object.add("Hostname", node.description.hostname ?? "")
        object.add("Role", node.spec.role)
        object.add("Availability", node.spec.availability)
        object.add("State", node.status.state)
        object.add("Message", unlessEmpty: node.status.message)
        object.add("Pressure", unlessEmpty: node.description.pressureNames)
        object.add("PressureDetails", unlessEmpty: node.description.pressureDetails)
        object.add("Addr", unlessEmpty: node.status.addr)
        object.add("Reachability", node.managerStatus?.reachability)
        object.add("NanoCPUs", node.description.resources.nanoCPUs ?? 0)
        object.add("MemoryBytes", node.description.resources.memoryBytes ?? 0)
        object.add("EngineVersion", unlessEmpty: node.description.engine.engineVersion)
        object.add("Architecture", unlessEmpty: node.description.platform.architecture)
        object.add("Labels", unlessEmpty: node.spec.labels)
        object.add("UpdatedAt", node.updatedAt)
        return RawJSON(object)
    }

    static func task(_ task: SwarmTask, error: String?, isOutdated: Bool) -> RawJSON {
        var object: JSONValue = [:]
        object.add("ID", task.id)
        object.add("ServiceID", task.serviceID)
        object.add("NodeID", unlessEmpty: task.nodeID)
        object.add("Slot", task.slot)
        object.add("Name", task.displayName)
        object.add("Image", task.spec.containerSpec?.image ?? "")
        object.add("State", task.status.state.name)
        object.add("DesiredState", task.desiredState.name)
        object.add("Timestamp", task.status.timestamp)
        object.add("CreatedAt", task.createdAt)
        object.add("Err", unlessEmpty: error)
        if task.status.state.isTerminal { object.add("ExitCode", task.status.containerStatus.map { $0.exitCode ?? 0 }) }
        object.add("ContainerID", unlessEmpty: task.status.containerStatus?.containerID)
        object.add("Outdated", ifTrue: isOutdated)
        object.add("Canary", ifTrue: task.isCanary == true)
        let isClosed: Bool = task.status.listeners.map { $0.isOverdue && $0.missing.count == $0.ports.count } == true
        object.add("NotListening", ifTrue: isClosed && task.isServing)
        object.add("Role", unlessEmpty: task.role == .undecided ? nil : task.role?.rawValue)
        object.add("NotReady", ifTrue: task.status.isNotReady == true)
        object.add("Quarantined", ifTrue: task.quarantine != nil)
        return RawJSON(object)
    }

    static func service(
        _ service: Service, _ verdict: ServiceVerdict, in store: ObjectStore, isOutdated: (ObjectID) -> Bool
    ) -> RawJSON {
        var object: JSONValue = [:]
        object.add("ID", service.id)
        object.add("Version", service.version.index)
        object.add("Name", service.spec.name)
        object.add("Stack", service.stack)
        object.add("Image", service.spec.taskTemplate.containerSpec?.image ?? "")
        object.add("Mode", service.spec.mode.kind)
        let status = store.status(of: service)
        object.add("Running", status.runningTasks)
        object.add("Desired", status.desiredTasks)
        object.add("Completed", status.completedTasks)
        object.add("Verdict", Self.verdict(verdict))
        var upToDate = 0
        store.forEachTask(ofService: service.id) { task in
            if task.status.state == .running, task.desiredState <= .complete, !isOutdated(task.id) { upToDate += 1 }
        }
        object.add("UpToDate", upToDate)
        object.add("Ports", unlessEmpty: ports(of: service))
        let networks: [String] = service.spec.attachments.compactMap(\.target)
        object.add("Networks", unlessEmpty: networks.map { store.networks[$0]?.spec.name ?? $0 })
        object.add("Secrets", unlessEmpty: service.spec.taskTemplate.containerSpec?.secrets?.map(\.secretID))
        object.add("Configs", unlessEmpty: service.spec.taskTemplate.containerSpec?.configs?.map(\.configID))
        let limits = service.spec.taskTemplate.resources?.limits
        if let cpus = limits?.nanoCPUs, cpus > 0 { object.add("CPULimit", Double(cpus) / 1e9) }
        if let bytes = limits?.memoryBytes, bytes > 0 { object.add("MemoryLimit", bytes) }
        object.add("UpdateStatus", service.updateStatus.map(update))
        object.add("PreviousImage", service.previousSpec.map { $0.taskTemplate.containerSpec?.image ?? "" })
        object.add("Quarantined", ifTrue: service.quarantine != nil)
        object.add("Scheduled", ifTrue: service.spec.isScheduledJob)
        object.add("FailedRun", JobFailure(of: service).map(failedRun))
        object.add("Autoscaled", ifTrue: service.spec.autoscaleBounds != nil)
        object.add("Canary", CanaryMeasurement().report(on: service, in: store).map(canary))
        object.add("CreatedAt", service.createdAt)
        object.add("UpdatedAt", service.updatedAt)
        return RawJSON(object)
    }

    /// It has no error texts: the explanation of a service gives them to those who may see them.
    static func volume(_ health: VolumeHealth, users: [Service], in store: ObjectStore) -> RawJSON {
        let volume: TrackedVolume = health.volume
        var object: JSONValue = [:]
        object.add("ID", volume.name)
        object.add("Stack", volume.stack)
        object.add("NodeID", volume.node)
        object.add("Hostname", unlessEmpty: volume.hostname)
        object.add("Services", unlessEmpty: users.map(\.id))
        object.add("HasData", ifTrue: volume.hasData)
        object.add("Lost", store.loss(of: volume)?.rawValue)
        object.add("Awaited", ifTrue: health.isAwaited)
        object.add("MoveFailures", health.failingMove?.count)
        object.add("Operation", store.volumes.activeOperation(on: volume.name).map(operation))
        object.add("LastBackup", volume.lastGoodBackup.map(backup))
        object.add("BackupFailed", ifTrue: health.failedBackup != nil)
        object.add("TargetMissing", ifTrue: health.missingTarget != nil)
        object.add("BackupDue", health.backupDue)
        object.add("VerifiedAt", volume.lastVerification?.time)
        object.add("VerificationFailed", ifTrue: volume.failedVerification != nil)
        return RawJSON(object)
    }

    private static func verdict(_ verdict: ServiceVerdict) -> JSONValue {
        var object: JSONValue = [:]
        object.add("State", verdict.state.rawValue)
        object.add("Reason", verdict.reason?.rawValue)
        object.add("Message", verdict.message)
        object.add("Remedy", verdict.remedy)
        return object
    }

    private static func operation(_ operation: VolumeOperation) -> JSONValue {
        var object: JSONValue = [:]
        object.add("Action", operation.action.rawValue)
        object.add("Phase", operation.phase.rawValue)
        object.add("NodeID", operation.node)
        return object
    }

    private static func backup(_ backup: BackupResult) -> JSONValue {
        var object: JSONValue = [:]
        object.add("Time", backup.startedAt)
        object.add("Target", backup.target)
        return object
    }

    private static func failedRun(_ failure: JobFailure) -> JSONValue {
        var object: JSONValue = [:]
        object.add("Number", failure.run)
        object.add("Missed", ifTrue: failure.isMissed)
        object.add("Reason", failure.reason)
        return object
    }

    private static func ports(of service: Service) -> [JSONValue]? {
        guard let ports = service.endpoint.ports ?? service.spec.endpointSpec?.ports else { return nil }
        let items: [PortAddress] = service.spec.options.portAddresses
        let general: [String] = service.spec.options.publishAddress.map { "\($0)" }
        return ports.map { config in
            let own: [String] = items.filter { $0.applies(to: config) }.map(\.host)
            return port(config, on: own.isEmpty && !config.isHostMode ? general : own)
        }
    }

    private static func port(_ port: PortConfig, on addresses: [String]) -> JSONValue {
        var object: JSONValue = [:]
        object.add("Protocol", port.effectiveProtocol)
        object.add("TargetPort", Int(port.targetPort ?? 0))
        object.add("PublishedPort", Int(port.publishedPort ?? 0))
        object.add("PublishMode", port.isHostMode ? "host" : "ingress")
        object.add("Addresses", unlessEmpty: addresses)
        return object
    }

    private static func update(_ status: UpdateStatus) -> JSONValue {
        var object: JSONValue = [:]
        object.add("State", status.state)
        object.add("StartedAt", status.startedAt)
        object.add("CompletedAt", status.completedAt)
        object.add("Message", unlessEmpty: status.message)
        object.add("Reason", status.reason?.rawValue)
        return object
    }

    private static func canary(_ report: CanaryReport) -> JSONValue {
        var object: JSONValue = [:]
        object.add("State", report.state)
        object.add("Step", report.step)
        object.add("Steps", report.steps)
        object.add("Share", report.share.description)
        object.add("StepEndsAt", report.stepEndsAt)
        object.add("CanaryTasks", report.canaryTasks)
        object.add("StableTasks", report.stableTasks)
        return object
    }
}
