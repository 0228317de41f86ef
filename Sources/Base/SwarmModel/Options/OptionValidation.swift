package import SwarmCore

/// Checks the `com.swarmd.*` labels of a service.
package enum OptionValidation {
    /// Labels that swarmd and swarmctl write on other objects. They have no effect on a service, and are allowed.
    private static let reserved: Set = [
        StackLabel.revision, StackLabel.author, StackLabel.origin, StackLabel.versionOf, AttachmentOption.address,
        "com.swarmd.local-address", "com.swarmd.given-addresses",
    ]

    /// Checks the labels that `spec` adds or changes.
    ///
    /// A label that one of the `stored` specs has with the same value is accepted unchecked. An earlier release may
    /// have stored it, and its service must remain possible to scale, update and roll back.
    package static func check(_ spec: ServiceSpec, stored: [ServiceSpec]) throws(SwarmError) {
        for (label, _) in newLabels(of: spec, stored, \.taskTemplate.containerSpec?.labels)
        where ServiceOptionTable.row(label: label) != nil {
            throw SwarmError(
                .invalidArgument,
                "\(label) has no effect as a container label: make it a service label (--label, or deploy.labels in a "
                    + "stack file)")
        }
        for (label, value) in newLabels(of: spec, stored, \.labels) where !reserved.contains(label) {
            guard label != DataConsent.label else { continue }
            guard let row = ServiceOptionTable.row(label: label) else {
                let nearest = nearestKey(to: String(label.dropFirst(ServiceOptionTable.prefix.count)))
                throw SwarmError(
                    .invalidArgument,
                    "unknown label \(quoted(label)): the nearest known one is \(ServiceOptionTable.prefix)\(nearest)")
            }
            do { try row.check(value) } catch {
                throw SwarmError(
                    .invalidArgument, "invalid value \(quoted(value)) for label \(label): \(error.message)")
            }
        }
        if let problem = problem(of: spec, replacing: stored.first) { throw SwarmError(.invalidArgument, problem) }
    }

    /// Why the service cannot have its options together. Problems that `old` had are accepted.
    package static func problem(of spec: ServiceSpec, replacing old: ServiceSpec?) -> String? {
        let known: [String] = old.map(OptionApplicability.problems) ?? []
        return OptionApplicability.problems(of: spec).first { !known.contains($0) }
    }

    /// The known key that is most similar to this one. Neither has the prefix.
    package static func nearestKey(to key: String) -> String {
        let typed = Array(key.lowercased().utf8.prefix(64))
        func distance(_ known: String) -> Int {
            // A key whose feature was left out, such as `privileged`, is near its last part.
            [Substring(known), known.split(separator: ".").last ?? ""].map {
                EditDistance.between(typed, Array($0.utf8))
            }.min() ?? .max
        }
        return ServiceOptionTable.rows.map(\.key).min { distance($0) < distance($1) } ?? ""
    }

    private static func newLabels(
        of spec: ServiceSpec, _ stored: [ServiceSpec], _ labels: (ServiceSpec) -> [String: String]?
    ) -> [(key: String, value: String)] {
        (labels(spec) ?? [:]).filter { label, value in
            label.hasPrefix(ServiceOptionTable.prefix) && !stored.contains { labels($0)?[label] == value }
        }.sorted { $0.key < $1.key }
    }

    private static func quoted(_ text: String) -> String {
        (text.count > 100 ? text.prefix(100) + "…" : text).debugDescription
    }
}
