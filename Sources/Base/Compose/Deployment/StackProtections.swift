package import SwarmModel

/// What a service's file says about protections, and what a deployment makes of that.
struct FileProtections: Sendable, Equatable {
    /// The names of those in `deploy.labels`, which Docker's client sends too.
    var labelled: Set<String> = []
    var switchedOff: Set<String> = []
    /// The spec's labels before it got the protections that stay.
    var ownLabels: [String: String]?
    var sources: ProtectionSources = [:]
    /// Whether one has moved out of the sight of Docker's client. The swarm must hear that, although no value changes.
    var hasMoved: Bool = false
}

extension StackService {
    /// The spec as the file has it.
    var ownSpec: ServiceSpec {
        var own: ServiceSpec = spec
        own.labels = protections.ownLabels ?? spec.labels
        return own
    }

    /// The sources that the swarm is to record.
    package var protectionSources: ProtectionSources { protections.sources }

    /// `last` is the service in the last deployment. It decides where the swarm has recorded no source.
    func merge(over old: Service, after last: ServiceSpec? = nil) -> ProtectionMerge {
        let (live, filed) = (old.spec.options.protections, last?.options.protections ?? [:])
        return ProtectionMerge(spec, over: old, switchedOff: protections.switchedOff) { name in
            old.protectionSources?[name].map { $0 != .command } ?? (filed[name] == live[name])
        }
    }
}

extension StackSpecs {
    /// Gives the services the protections that they have now and that no file has set, and returns a notice for each.
    ///
    /// `last` is the last revision that came from stack files. If these specs are a revision's, they may hold values
    /// of commands, so they become the source only of those that they change.
    @discardableResult
    package mutating func keepProtections(of deployed: [Service], after last: Revision?, isRevision: Bool) -> [String] {
        let live: [String: Service] = Dictionary(deployed.map { ($0.spec.name, $0) }) { first, _ in first }
        let filed = Dictionary((last?.services ?? []).map { ($0.spec.name, $0.spec) }) { first, _ in first }
        var notices: [String] = []
        for (index, service) in services.enumerated() {
            let old: Service? = live[service.spec.name]
            let present: [String: String] = old?.spec.options.protections ?? [:]
            var file: FileProtections = service.protections
            for (name, value) in service.spec.options.protections where !isRevision || present[name] != value {
                file.sources[name] = file.labelled.contains(name) ? .label : .key
            }
            if let old {
                // Any update runs a job that has no schedule.
                file.hasMoved =
                    (!old.spec.isJob || old.spec.isScheduledJob)
                    && file.sources.contains { $0.value == .key && old.protectionSources?[$0.key] == .label }
                let merge: ProtectionMerge = service.merge(over: old, after: filed[service.spec.name])
                (file.ownLabels, services[index].spec) = (service.spec.labels, merge.spec)
                if let notice = merge.notice { notices.append(notice) }
            }
            services[index].protections = file
        }
        return notices
    }
}

extension Project {
    /// The options in each service's `deploy.labels`, before those of other keys join them.
    static func labelledOptions(in document: Value) -> [String: ServiceOptions] {
        var found: [String: ServiceOptions] = [:]
        for service in document["services"]?.entries ?? [] {
            guard let entries = service.value["deploy"]?["labels"]?.withoutDirectives.entries else { continue }
            let labels: [String: String] = Dictionary(entries.map { ($0.key, $0.value.string ?? "") }) { $1 }
            found[service.key] = ServiceOptions(labels: labels)
        }
        return found
    }
}
