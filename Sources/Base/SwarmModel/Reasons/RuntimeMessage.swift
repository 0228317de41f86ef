/// Shortens the error of a container that could not start, for display.
///
/// The API keeps the whole text, because Docker's clients derive exit codes from it. The dashboard's `format.js`
/// removes the same prefixes.
package enum RuntimeMessage {
    private static let prefixes: [String] = [
        "starting container failed: ", "failed to create task for container: ", "failed to create shim task: ",
        "OCI runtime create failed: ", "OCI runtime start failed: ", "runc create failed: ",
        "unable to start container process: ", "error during container init: ",
    ]
    /// containerd's name for an error without a class.
    private static let suffix: String = ": unknown"

    /// The text without the prefixes that each layer has added. Other errors stay as they are.
    package static func cause(of text: String) -> String {
        var rest: Substring = text[...]
        while let prefix = prefixes.first(where: rest.hasPrefix) { rest = rest.dropFirst(prefix.count) }
        guard !rest.isEmpty, rest.startIndex != text.startIndex else { return text }
        return String(rest.hasSuffix(suffix) ? rest.dropLast(suffix.count) : rest)
    }
}

extension TaskStatus {
    /// The error as people should read it.
    package var errorCause: String? { err.map(RuntimeMessage.cause) }
}
