import SwarmCore
import SwarmModel

/// Adjusts public values to what Docker returns. ``PublicFields`` decides which fields are public.
enum DockerForm {
    static func of(_ service: Service) -> Service {
        var service = service
        // Docker fills in what was allocated, and nothing was for a service without ports and virtual addresses.
        if service.endpoint.ports == nil, service.endpoint.virtualIPs == nil {
            service.endpoint.spec = EndpointSpec()
        }
        // Docker's client waits for a job's tasks to complete, unless it finds a completed update.
        if service.runLog != nil {
            service.updateStatus = UpdateStatus(
                state: "completed", startedAt: service.updatedAt, completedAt: service.updatedAt,
                message: "the job is scheduled")
        }
        service.updateStatus = service.updateStatus?.withResolvedReason
        // Clients add to the labels that they read, and cannot add to none.
        service.spec.labels = service.spec.labels ?? [:]
        if let previous = service.previousSpec { service.previousSpec?.labels = previous.labels ?? [:] }
        service.spec.taskTemplate = withAddressesOnly(service.spec.taskTemplate)
        if let previous = service.previousSpec {
            service.previousSpec?.taskTemplate = withAddressesOnly(previous.taskTemplate)
        }
        return service
    }

    static func of(_ spec: TaskSpec) -> TaskSpec {
        var spec = withAddressesOnly(spec)
        if spec.runtime == "container" { spec.runtime = nil }
        return spec
    }

    /// Whether Go's `netip.ParseAddr` reads it. From 29 on, Docker's client refuses a whole answer, such as the list of
    /// all services, if one field for an address holds any other text.
    static func isAddress(_ text: String) -> Bool {
        IPv4Address(text) != nil || IPv6Address(String(text.prefix { $0 != "%" })) != nil && !text.hasSuffix("%")
    }

    private static func withAddressesOnly(_ spec: TaskSpec) -> TaskSpec {
        guard let servers = spec.containerSpec?.dnsConfig?.nameservers, !servers.allSatisfy(isAddress) else {
            return spec
        }
        var spec = spec
        spec.containerSpec?.dnsConfig?.nameservers = servers.filter(isAddress)
        return spec
    }

    /// Docker has no field for a quarantine, so the error says why the running task does not serve.
    static func status(of task: SwarmTask) -> TaskStatus {
        var status: TaskStatus = task.status
        if task.quarantine != nil, status.state == .running, status.err == nil {
            status.setError("quarantined", .quarantined)
        }
        if task.isHandingOver == true, status.err == nil, let failure = status.roleReport?.handOverFailure {
            status.setError("hand-over failed: " + failure, .handOverFailed)
        }
        if let failed = status.failingCheck, task.desiredState <= .complete {
            // Clients take an error of a running task to mean that it does not serve, and this one still does.
            status.message = failed.text
            if status.state == .starting { status.err = failed.text }
            status.reason = .failingHealthCheck
        }
        if task.assignedRole != nil, task.role != .undecided { status.shownRole = task.role?.rawValue }
        return status.withResolvedReason
    }

    /// The task as ``TaskWriter`` writes it.
    static func of(_ task: SwarmTask) -> SwarmTask {
        var task = task
        (task.spec, task.status) = (of(task.spec), status(of: task))
        if let container = task.status.containerStatus {
            task.status.containerStatus?.pid = container.pid ?? 0
            task.status.containerStatus?.exitCode = container.exitCode ?? 0
        }
        return task
    }
}
