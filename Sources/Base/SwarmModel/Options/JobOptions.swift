import SwarmCore

/// The value of `cron.overlap`: what happens to a run that is due while an earlier one is active.
package enum OverlapPolicy: String, Sendable, CaseIterable {
    case forbid
    case allow
    case replace

    /// The most runs of one job that can be active together.
    package var maximumActiveRuns: Int { self == .allow ? 10 : 1 }
}

/// One item of `cron.after`: `NAME` in the job's own stack, `STACK/NAME`, or `/NAME` outside stacks.
package struct JobParent: Sendable, Equatable, LosslessStringConvertible {
    /// Nil for the job's own stack, and empty for none.
    private let stack: String?
    private let name: String

    package init?(_ text: String) {
        let parts: [String] = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 2, let last = parts.last, (try? NameRule.checkService(last)) != nil else { return nil }
        (stack, name) = (parts.count == 2 && parts[0] != "." ? parts[0] : nil, last)
        if let stack, !stack.isEmpty, (try? NameRule.checkFile(stack)) == nil { return nil }
    }

    package var description: String { stack.map { "\($0)/\(name)" } ?? name }

    /// The parent's stack, for a job in `own`.
    package func stack(from own: String?) -> String? { (stack ?? own).flatMap { $0.isEmpty ? nil : $0 } }

    package func serviceName(from own: String?) -> String { stack(from: own).map { "\($0)_\(name)" } ?? name }
}

extension ServiceSpec {
    /// Whether this is a job that a schedule, its parents or alerts start, and not a deployment.
    package var isScheduledJob: Bool {
        isJob && (options.cronSchedule != nil || !options.cronAfter.isEmpty || options.cronAlerts)
    }

    /// The full names of the jobs in `cron.after`.
    package var parentJobNames: [String] {
        guard isJob else { return [] }
        return options.cronAfter.map { $0.serviceName(from: labels?[StackLabel.namespace]) }
    }
}

extension OptionType where Value == String {
    /// One line, whose content is checked elsewhere.
    static func line(_ name: String, _ expectation: String, maximumBytes: Int) -> Self {
        OptionType(
            syntax: OptionSyntax(name: name, expectation: "\(expectation), in at most \(maximumBytes) bytes"),
            format: { $0 },
            convert: { text in
                let isLine: Bool = text.utf8.allSatisfy { $0 == 9 || (0x20..<0x7f).contains($0) }
                return isLine && (1...maximumBytes).contains(text.utf8.count) ? text : nil
            })
    }
}
