import DockerAPI
import EngineHTTP
import Events
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Records the API's refusals, its failed changes, and whatever succeeded without a record in the Raft log.
///
/// It keeps the message of a refusal only. Other errors may repeat what the client sent.
struct APIAuditor: RequestAuditor {
    /// These pass on a registry's refusal, which is not the swarm's and may repeat the login.
    private static let registryRoutes = ["/auth", "/images/search", "/distribution/{name...}/json"]

    private let audit: Audit
    private let driver: NodeDriver
    private let clock: any NodeClock

    init(_ audit: Audit) { (self.audit, driver, clock) = (audit, audit.driver, audit.context.clock) }

    func audit(_ attempt: RequestAttempt, _ serve: () async -> RequestOutcome) async -> Response {
        let (method, pattern) = (attempt.route.method, attempt.route.pattern)
        if method == .HEAD || method == .GET && !RouteAction.recordedReads.contains(pattern) {
            let outcome = await serve()
            if Self.result(attempt, outcome) == .refused { await add(attempt, outcome, RequestNotes.Content()) }
            return outcome.response
        }
        let notes = RequestNotes()
        var outcome = await notes.collect(serve)
        let content = notes.take()
        guard Self.result(attempt, outcome) == .ok, content.refusal == nil else {
            await add(attempt, outcome, content)
            return outcome.response
        }
        // Pruning also removes this node's own networks.
        if content.request != nil, pattern != "/networks/prune" { return outcome.response }
        guard content.reportsInBody, case .stream(let produce) = outcome.response.body else {
            await add(attempt, outcome, content)
            return outcome.response
        }
        outcome.response.body = .stream { [outcome] writer in
            let failure: (any Error)? = await notes.collect {
                do { try await produce(writer) } catch { return error }
                return nil
            }
            await add(attempt, outcome, content, hasFailed: notes.take().hasFailed || failure != nil)
            if let failure { throw failure }
        }
        return outcome.response
    }

    private static func result(_ attempt: RequestAttempt, _ outcome: RequestOutcome) -> AuditRecord.Result {
        let status = outcome.response.status.code
        guard status >= 400 else { return .ok }
        guard let principal = outcome.principal else { return .refused }
        guard [401, 403, 429].contains(status) else { return .failed }
        let isFromRegistry =
            registryRoutes.contains(attempt.route.pattern) && (try? attempt.route.check(principal)) != nil
        return isFromRegistry ? .failed : .refused
    }

    private func add(
        _ attempt: RequestAttempt, _ outcome: RequestOutcome, _ notes: RequestNotes.Content, hasFailed: Bool = false
    ) async {
        var action = RouteAction(method: attempt.route.method.rawValue, pattern: attempt.route.pattern)
        let result = hasFailed ? .failed : notes.refusal != nil ? .refused : Self.result(attempt, outcome)
        guard action.isRecorded || result == .refused else { return }
        action.refine(query: attempt.query)
        var record = AuditRecord(action.name, result, at: clock.timestamp())
        // On an open route, the router gives an anonymous client a principal without any stack.
        let principal: Principal? = outcome.principal?.stacks == [] ? nil : outcome.principal
        record.setCaller(attempt.identity, principal)
        record.object = action.object(captures: attempt.captures, query: attempt.query)
        // A caller without a credential causes no work on the node's loop.
        if principal != nil { await complete(&record.object, from: notes) }
        record.object.redact()
        if outcome.response.status.code >= 400 { record.status = Int(outcome.response.status.code) }
        if result == .refused {
            record.reason = Redaction.text(notes.refusal ?? outcome.error ?? "", hiding: Self.secrets(in: notes))
        }
        audit.add(record)
    }

    /// Replaces the client's word for the object with its name, ID and stack, where they are known.
    private func complete(_ object: inout AuditObject, from notes: RequestNotes.Content) async {
        if let created = notes.request.flatMap(AuditObject.init(createdBy:)) {
            object = created
            return
        }
        if let noted = notes.object, noted.kind == object.kind {
            let detail = object.detail.isEmpty ? Redaction.image(noted.image) : object.detail
            object = AuditObject(noted.kind, name: noted.name, id: noted.id, labels: noted.labels, detail: detail)
            return
        }
        if !object.name.isEmpty, let stored = AuditObject(object.kind, object.name, in: await driver.store) {
            let detail = object.detail
            object = stored
            if object.kind == TrackedVolume.kind { object.detail = detail }
        }
        if let noted = notes.object { object.detail = "\(noted.kind) \(noted.name)" }
    }

    private static func secrets(in notes: RequestNotes.Content) -> [String] {
        switch notes.request {
        case .createService(let spec, _), .updateService(_, _, let spec, _): Redaction.values(in: spec.taskTemplate)
        case .resource(.create(let spec)), .resource(.update(_, _, let spec)):
            (try? spec.payload(as: BackupTarget.self)).map(Redaction.values(in:)) ?? []
        default: notes.container.map(Redaction.values(in:)) ?? []
        }
    }
}
