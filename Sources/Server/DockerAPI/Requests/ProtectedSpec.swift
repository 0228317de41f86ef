import EngineHTTP
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A client's spec with the protections that the client cannot have meant to remove.
///
/// A client that edits the stored spec has seen them, so what it leaves out is removed. A client that writes the spec
/// from scratch removes only what a stack file's labels have set, and only if it deploys such a file.
struct ProtectedSpec {
    private(set) var spec: ServiceSpec
    /// The caller, with the sources that the leader is to record.
    private(set) var principal: Principal
    private(set) var notice: String?

    /// The change with its completed spec. A rollback stays as it is.
    static func completing(
        _ change: ControlRequest, _ request: Request, in store: ObjectStore
    ) -> (ControlRequest, ProtectedSpec?) {
        var listed: ProtectionSources = [:]
        for (parameter, source) in ProtectionSource.parameters {
            for name in (request.value(parameter) ?? "").split(separator: ",") { listed[String(name)] = source }
        }
        switch change {
        case .createService(let asked, let auth):
            let protected = ProtectedSpec(asked, replacing: nil, listed: listed, by: request.principal)
            return (.createService(protected.spec, registryAuth: auth), protected)
        case .updateService(let id, let version, let asked, let options)
        where !options.rollback && options.revision == nil:
            let protected = ProtectedSpec(asked, replacing: store.services[id], listed: listed, by: request.principal)
            return (.updateService(id: id, version: version, protected.spec, options), protected)
        default: return (change, nil)
        }
    }

    /// `listed` comes from `swarmctl`, whose plan has completed the spec.
    init(_ asked: ServiceSpec, replacing old: Service?, listed: ProtectionSources, by caller: Principal) {
        (spec, principal) = (asked, caller)
        let switchedOff: Set<String> = spec.takeSwitchedOff(stored: old?.spec)
        let names: [String] = Array(spec.options.protections.keys)
        var sources: ProtectionSources = listed.filter { names.contains($0.key) }
        if listed.isEmpty, Self.isFromScratch(asked, replacing: old?.spec) {
            let isFile: Bool = asked.labels?[StackLabel.image] != nil
            for name in names where isFile { sources[name] = .label }
            if let old {
                let merge = ProtectionMerge(spec, over: old, switchedOff: switchedOff) {
                    isFile && old.protectionSources?[$0] == .label
                }
                (spec, notice) = (merge.spec, merge.notice)
                sources.merge(merge.movedSources) { stated, _ in stated }
            }
        }
        principal.protectionSources = sources.isEmpty ? nil : sources
    }

    /// Says where an option that the leader refuses comes from, since the client has not sent it.
    func explaining(_ error: SwarmError) -> SwarmError {
        guard let notice, error.code == .invalidArgument else { return error }
        return SwarmError(error.code, "\(error.message) (\(notice))")
    }

    /// A stored spec names its runtime, which no stack file can. Some clients keep that, and replace all labels.
    private static func isFromScratch(_ asked: ServiceSpec, replacing old: ServiceSpec?) -> Bool {
        if asked.labels == nil { return true }
        if old?.labels?[StackLabel.namespace] != nil, asked.labels?[StackLabel.namespace] == nil { return true }
        return (asked.taskTemplate.runtime ?? "").isEmpty && old.map { $0.taskTemplate.runtime != nil } != false
    }
}
