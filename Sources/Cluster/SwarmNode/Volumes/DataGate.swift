package import Store
package import SwarmModel

/// Judges a client's request for a service before the leader gets it.
///
/// The manager that receives the request does this, because it can ask the nodes, and no consent has to be stored.
package struct DataGate {
    private let harms: [DataHarm]

    /// `consent` is nil for a client that knows nothing of it.
    package init(_ request: ControlRequest, consent: DataConsent?, as principal: Principal, in store: ObjectStore) {
        guard consent != .accept, var service = Self.service(after: request, in: store),
            principal.covers(stack: service.spec.labels?[StackLabel.namespace])
        else {
            harms = []
            return
        }
        service.volumeSharing = VolumeSharing.decided(for: service, replacing: store.services[service.id], in: store)
        var draft = StoreDraft(store, maximumActions: .max)
        draft.put(.service(service))
        let change = DataChange(from: VolumeFacts(store), to: VolumeFacts(draft.store), for: principal)
        harms = change.harms(of: service).filter { $0.isGrave || consent == .refuse }
    }

    /// The volumes whose contents ``refusal(given:)`` needs.
    package var volumes: [String] { Set(harms.flatMap(\.volumes)).sorted() }

    /// The warnings by which the leader names the same harm.
    package var warnings: [String] { harms.map(\.text) }

    /// It is nil if the request may go on.
    package func refusal(given contents: VolumeContents) -> String? {
        let left: [DataHarm] = harms.filter { !contents.disproves($0) }
        guard !left.isEmpty else { return nil }
        return left.map { $0.text + ". " }.joined()
            + "To accept that, give the service the label \(DataConsent.label)="
            + "\(left.map(\.key).joined(separator: ",")), or use swarmctl with --\(DataConsent.flag)"
    }

    /// A leader of release 0.5 would refuse the label as unknown.
    package static func forLeader(_ request: ControlRequest, in store: ObjectStore) -> ControlRequest {
        func plain(_ asked: ServiceSpec) -> ServiceSpec {
            guard asked.labels?[DataConsent.label] != nil, !store.hasUpgradedNodes else { return asked }
            var spec: ServiceSpec = asked
            spec.labels?[DataConsent.label] = nil
            return spec
        }
        return switch request {
        case .createService(let spec, let auth): .createService(plain(spec), registryAuth: auth)
        case .updateService(let id, let version, let spec, let options):
            .updateService(id: id, version: version, plain(spec), options)
        default: request
        }
    }

    /// It is nil if the request cannot harm data, or if the leader will refuse it anyway.
    private static func service(after request: ControlRequest, in store: ObjectStore) -> Service? {
        switch request {
        case .createService(let spec, _):
            guard spec.mayHarmData(after: nil), store.services.named(spec.name) == nil,
                (try? spec.checkListLimits(replacing: nil)) != nil
            else { return nil }
            return Service(id: "planned", spec: spec)
        case .updateService(let id, _, let asked, let options):
            guard var service = store.services[id], let spec = options.rollback ? service.previousSpec : asked,
                spec.name == service.spec.name, spec.mayHarmData(after: service.spec),
                (try? spec.checkListLimits(replacing: service.spec)) != nil
            else { return nil }
            service.spec = spec
            return service
        default: return nil
        }
    }
}
