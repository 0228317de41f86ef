/// The typed values of a service's `com.swarmd.*` labels. An absent label has its row's default.
@dynamicMemberLookup
package struct ServiceOptions: Sendable {
    private let source: [String: String]

    package init(labels: [String: String]?) { source = labels ?? [:] }

    package subscript<Value>(dynamicMember option: KeyPath<ServiceOptionTable, ServiceOption<Value>>) -> Value {
        ServiceOptionTable.shared[keyPath: option].value(in: source)
    }

    /// The labels that are options; nil if there are none.
    package var labels: [String: String]? {
        let known = source.filter { Self.isOption($0.key) }
        return known.isEmpty ? nil : known
    }

    /// Whether a task that was created with these options must be replaced to get the other ones.
    package func needsNewTasks(for other: ServiceOptions) -> Bool {
        differingRows(from: other).contains(where: \.replacesTasks)
    }

    /// The rows whose values differ.
    package func differingRows(from other: ServiceOptions) -> [OptionRow] {
        // This runs for every task in every plan, and nearly always ends here.
        guard source != other.source else { return [] }
        return ServiceOptionTable.rows.filter { row in
            let (own, others) = (source[row.label], other.source[row.label])
            return own != others && !row.areEquivalent(own, others)
        }
    }

    /// The keys of the protections that these options have, and the other ones lack.
    package func protections(missingIn other: ServiceOptions) -> [String] {
        differingRows(from: other).filter { $0.scope == .protection && $0.areEquivalent(other.source[$0.label], nil) }
            .map(\.key)
    }

    package var hasReadinessProbe: Bool { self.readyHTTP != nil || self.readyTCP != nil || self.readyCommand != nil }
    package var hasHealthProbe: Bool { self.healthHTTP != nil || self.healthTCP != nil }

    private static func isOption(_ label: String) -> Bool { ServiceOptionTable.row(label: label) != nil }
}

extension ServiceSpec {
    package var options: ServiceOptions { ServiceOptions(labels: labels) }
}

extension SwarmTask {
    /// Policy is kept current by the leader, unless it replaces tasks. Other options are those of the task's version.
    package var options: ServiceOptions { ServiceOptions(labels: serviceLabels) }
}
