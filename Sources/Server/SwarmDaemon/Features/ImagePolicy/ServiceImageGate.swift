import Admission
import RegistryClient
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Submits a service's creation, update or rollback, and verifies its image if the leader requires that.
///
/// The first attempt has no approval. It costs a swarm without image policies nothing, and the leader applies all its
/// other checks before any registry or scanner is called.
struct ServiceImageGate: Sendable {
    /// A policy can change during a verification.
    private static let maximumVerifications = 3

    let driver: NodeDriver
    let checker: ImageChecker

    /// The spec that a request would store, and the login with which nodes would pull its image.
    private struct Change {
        var spec: ServiceSpec
        var registryAuth: String?
        var old: Service?
        /// False for a rollback to the previous spec, which the leader takes from its store.
        var canBePinned = true

        var stack: String? { spec.labels?[StackLabel.namespace] }
        var name: String? { spec.name.isEmpty ? nil : spec.name }
    }

    func submit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError) -> ControlResponse {
        var (request, principal) = (request, principal)
        principal.imageApproval = nil
        let before: ObjectStore = await driver.store
        var (response, warnings, verifications): (ControlResponse?, [String], Int) = (nil, [], 0)
        while response == nil {
            do { response = try await write(request, as: principal) } catch {
                guard error.code == .failedPrecondition, verifications < Self.maximumVerifications,
                    let verified = try await verify(request, for: principal)
                else { throw error }
                (request, principal.imageApproval, warnings) = verified
                verifications += 1
            }
        }
        warnings += await self.warnings(about: request, in: before, for: principal)
        if case .created(let id, let others) = response { return .created(id, warnings: others + warnings) }
        guard !warnings.isEmpty, case .updateService(let id, _, _, _) = request else { return response ?? .done }
        return .created(id, warnings: warnings)
    }

    /// Asks the scanners that only warn. The change is made by then, so it does not wait for them.
    private func warnings(about request: ControlRequest, in store: ObjectStore, for caller: Principal) async -> [String]
    {
        guard ImagePolicyPresence.hasPolicies(in: store), let change = Self.change(of: request, in: store),
            let image = change.spec.taskTemplate.containerSpec?.image,
            let requirements = try? store.imageRequirements(stack: change.stack, for: caller), requirements.hasScanner,
            ImageRequirements.Extent(from: change.old?.spec, to: change.spec) == .everything
        else { return [] }
        do {
            return try await checker.run(
                on: image, registryAuth: change.registryAuth, stack: change.stack, service: change.name,
                for: caller.poolOwner
            ) { await $0.warnings(about: image, under: requirements) }
        } catch { return [error.description] }
    }

    /// Throws what the creation of this service, or an update to this spec, would throw because of its image.
    func review(_ spec: ServiceSpec, registryAuth: String?, for caller: Principal) async throws(SwarmError) {
        let store = try await driver.read()
        let stack = spec.labels?[StackLabel.namespace]
        let requirements = try store.imageRequirements(stack: stack, for: caller)
        guard !requirements.isEmpty, let image = spec.taskTemplate.containerSpec?.image else { return }
        let old = store.services.named(spec.name).flatMap { $0.spec.labels?[StackLabel.namespace] == stack ? $0 : nil }
        switch ImageRequirements.Extent(from: old?.spec, to: spec) {
        case .nothing: break
        case .reference: try requirements.checkReference(image)
        case .everything:
            let auth = registryAuth ?? LoginScope.bind(old?.registryAuth, to: old?.spec)
            _ = try await checker.verify(
                image, against: requirements, registryAuth: auth, stack: stack, service: spec.name,
                for: caller.poolOwner)
        }
    }

    private func write(_ request: ControlRequest, as principal: Principal) async throws(SwarmError) -> ControlResponse {
        try await driver.write(needsManager: true) {
            .request(ticket: $0, request, freshTokens: nil, principal: principal)
        }
    }

    /// Returns nil if the request needs no approval other than the one that it had.
    private func verify(
        _ request: ControlRequest, for caller: Principal
    ) async throws(SwarmError) -> (request: ControlRequest, approval: ImageApproval?, warnings: [String])? {
        let store = try await driver.read()
        guard var change = Self.change(of: request, in: store),
            let image = change.spec.taskTemplate.containerSpec?.image
        else { return nil }
        let requirements = try store.imageRequirements(stack: change.stack, for: caller)
        guard ImageRequirements.Extent(from: change.old?.spec, to: change.spec) == .everything,
            !requirements.isApproved(image, by: caller.imageApproval)
        else { return nil }
        guard change.canBePinned || ImageReference(image)?.digest != nil else {
            throw ImageRequirements.refusal(
                of: image,
                ["the previous spec has no digest to verify. Use `service update --image` instead of a rollback"])
        }
        let (pinned, warnings) = try await checker.verify(
            image, against: requirements, registryAuth: change.registryAuth, stack: change.stack, service: change.name,
            for: caller.poolOwner)
        change.spec.taskTemplate.containerSpec?.image = pinned
        return (try await rewritten(request, with: change), requirements.approval(of: pinned), warnings)
    }

    private static func change(of request: ControlRequest, in store: ObjectStore) -> Change? {
        switch request {
        case .createService(let spec, let auth): return Change(spec: spec, registryAuth: auth)
        case .updateService(let id, _, let spec, let options):
            guard let old = store.services[id] else { return nil }
            // A stored login that names no server must not reach the registry of another image.
            let auth = LoginScope.bind(old.registryAuth, to: old.spec)
            let previousAuth = LoginScope.bind(old.previousRegistryAuth, to: old.previousSpec) ?? auth
            if options.rollback {
                return old.previousSpec.map {
                    Change(spec: $0, registryAuth: previousAuth, old: old, canBePinned: false)
                }
            }
            let kept = options.registryAuthFrom == "previous-spec" ? previousAuth : auth
            let given = options.registryAuth.flatMap { $0.isEmpty ? nil : $0 }
            return Change(spec: spec, registryAuth: given ?? kept, old: old)
        default: return nil
        }
    }

    private func rewritten(_ request: ControlRequest, with change: Change) async throws(SwarmError) -> ControlRequest {
        guard case .updateService(let id, var version, _, let options) = request, let old = change.old else {
            return .createService(change.spec, registryAuth: change.registryAuth)
        }
        // The leader may have written the service's status during a slow verification. That is no conflict.
        if old.version.index == version, let now = try await driver.read().services[id], now.spec == old.spec,
            now.previousSpec == old.previousSpec
        {
            version = now.version.index
        }
        return .updateService(id: id, version: version, change.spec, options)
    }
}
