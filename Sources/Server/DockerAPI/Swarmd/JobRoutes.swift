import EngineHTTP
import Jobs
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes for the runs of scheduled jobs.
struct JobRoutes: Sendable {
    let node: any ControlPlane

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/jobs", access: .viewer, stacks: .filtered) { request in
            let (store, stack) = (try await node.read(), request.value("stack"))
            let limit = try Self.number("runs", in: request).map { Int(clamping: $0) } ?? .max
            let services = store.services.sorted.filter { service in
                service.runLog != nil && request.principal.owns(service.spec.labels)
                    && (stack == nil || service.spec.labels?[StackLabel.namespace] == stack)
            }
            var reports = services.compactMap { Self.report(on: $0, in: store) }
            for index in reports.indices { reports[index].runs = Array(reports[index].runs.prefix(limit)) }
            return try EngineRoutes.json(reports.sorted { $0.name < $1.name })
        }
        router.on(.GET, "/swarmd/services/{id}/runs", access: .viewer, stacks: .filtered) { request in
            let store = try await node.read()
            let service = try Visibility(request.principal, store).service(request.capture("id"))
            guard let report = Self.report(on: service, in: store) else {
                throw JobCommand.notScheduled(service.spec.name)
            }
            return try EngineRoutes.json(report)
        }
        router.on(.POST, "/swarmd/services/{id}/trigger", access: .deployer, stacks: .filtered) { request in
            let others = (request.value("with") ?? "").split(separator: ",").prefix(JobCommand.maximumServices)
            return try await submit(.trigger, request, others: others.map(String.init))
        }
        router.on(.POST, "/swarmd/services/{id}/retry", access: .deployer, stacks: .filtered) { request in
            try await submit(.retry, request, run: try Self.number("run", in: request))
        }
        router.on(.POST, "/swarmd/services/{id}/cancel", access: .deployer, stacks: .filtered) { request in
            var command = JobCommand(.cancel, serviceIDs: [try await serviceID(in: request)])
            (command.run, command.cancelsAll) = (try Self.number("run", in: request), request.flag("all"))
            guard command.run == nil || command.cancelsAll != true else {
                throw SwarmError(.invalidArgument, "run and all cannot be used together: choose one")
            }
            return try EngineRoutes.json(AffectedRuns(numbers: await runs(affectedBy: command, request)))
        }
        router.on(.POST, "/swarmd/services/{id}/alert", access: .alert, stacks: .filtered) { request in
            var command = JobCommand(.alert, serviceIDs: [try await serviceID(in: request)])
            let body: ByteBuffer = try await request.body.collect(upTo: Alert.maximumNotificationBytes)
            command.alerts = try Alert.list(inNotification: Array(body.readableBytesView))
            return try EngineRoutes.json(AffectedRuns(numbers: await runs(affectedBy: command, request)))
        }
    }

    private func serviceID(in request: Request) async throws -> ObjectID {
        try Visibility(request.principal, await node.read()).service(request.capture("id")).id
    }

    private func runs(affectedBy command: JobCommand, _ request: Request) async throws -> [UInt64] {
        guard case .runs(let numbers, let overflow) = try await node.perform(.job(command), as: request.principal)
        else { throw SwarmError(.internal, "the leader did not name the runs") }
        // Alertmanager retries after a status of 5xx, and not after 429.
        if let overflow { throw SwarmError(.unavailable, overflow) }
        return numbers
    }

    private func submit(
        _ action: JobCommand.Action, _ request: Request, others: [String] = [], run: UInt64? = nil
    ) async throws -> Response {
        let visible = Visibility(request.principal, try await node.read())
        let ids = try ([request.capture("id")] + others).map { try visible.service($0).id }
        let command = JobCommand(action, serviceIDs: ids, run: run)
        guard let number = try await runs(affectedBy: command, request).first else {
            return Response(.internalServerError)
        }
        return try EngineRoutes.json(QueuedRun(number: number))
    }

    private static func number(_ name: String, in request: Request) throws(SwarmError) -> UInt64? {
        guard let text = request.value(name) else { return nil }
        guard let number = UInt64(text) else {
            throw SwarmError(.invalidArgument, "invalid value for \(name): use a whole number")
        }
        return number
    }

    private static func report(on service: Service, in store: ObjectStore) -> JobReport? {
        ScheduledJob(service).map {
            JobReport($0, tasks: store.tasks(ofService: service.id), findService: store.services.named)
        }
    }
}
