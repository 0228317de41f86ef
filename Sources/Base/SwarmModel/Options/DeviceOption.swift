package import SwarmCore

/// A device as `docker run --device` takes it: `HOST-PATH[:CONTAINER-PATH][:ACCESS]`.
package struct DeviceOption: Sendable, Equatable {
    package let hostPath: String
    package let containerPath: String
    /// Some of `r`, `w` and `m`.
    package let access: String

    /// The errors have Docker's wording.
    package init(_ text: String) throws(SwarmError) {
        func invalid(_ message: String) -> SwarmError { SwarmError(.invalidArgument, message) }
        func isAccess(_ part: String) -> Bool {
            !part.isEmpty && part.allSatisfy { "rwm".contains($0) } && Set(part).count == part.count
        }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 3, !parts[0].isEmpty else { throw invalid("bad format for path: \(text)") }
        guard parts.count < 3 || isAccess(parts[2]) else { throw invalid("bad mode specified: \(parts[2])") }
        let hasTarget = parts.count == 3 || (parts.count == 2 && !isAccess(parts[1]))
        hostPath = parts[0]
        containerPath = hasTarget ? parts[1] : parts[0]
        access = parts.count == 3 ? parts[2] : parts.count == 2 && !hasTarget ? parts[1] : "rwm"
        guard containerPath.hasPrefix("/") else { throw invalid("\(containerPath) is not an absolute path") }
    }
}
