import Reports
import SwarmModel

/// Classifies the errors and messages that agents and the reconciler store. The store has only their text, and the
/// text may come from an older release.
enum StatusText {
    enum Failure: Hashable {
        case exit, outOfMemory, unhealthy, image, mount, port, command, other
    }

    static func failure(_ text: String) -> Failure {
        if text.hasPrefix(ProbeOutput.exitPrefix) {
            if text.hasSuffix(ProbeOutput.unhealthySuffix) { return .unhealthy }
            return text.hasSuffix(": out of memory") ? .outOfMemory : .exit
        }
        let causes: [(Failure, [String])] = [
            (.image, ["No such image", "no matching manifest", "pull access denied"]),
            (.mount, ["invalid mount config", "mounting volume", "failed to mount", "volume plugin"]),
            (.port, ["is already in use by another process", "in use by swarmd", "port is already allocated"]),
            (.command, ["executable file not found", "exec: \""]),
        ]
        return causes.first { $0.1.contains { text.contains($0) } }?.0 ?? .other
    }

    /// The start of the health check's output, as the error of an unhealthy task quotes it.
    static func healthOutput(in text: String) -> String? {
        guard failure(text) == .unhealthy else { return nil }
        let quoted = text.drop { $0 != ")" }.dropFirst(3).dropLast(ProbeOutput.unhealthySuffix.count + 2)
        return quoted.isEmpty ? nil : String(quoted)
    }

    static func isProbeFailure(_ status: TaskStatus) -> Bool { status.err?.hasPrefix("not ready") == true }

    static func awaitsAddress(_ status: UpdateStatus) -> Bool {
        status.message?.contains("is waiting for a free IP address") == true
    }
}
