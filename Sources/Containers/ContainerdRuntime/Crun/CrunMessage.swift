/// Rewords crun's refusals to start a program as runc's. Docker's clients derive the exit codes 126 and 127 from them.
enum CrunMessage {
    static func normalized(_ message: String) -> String {
        guard let start = message.firstRange(of: " failed: ")?.upperBound, message.contains("OCI runtime"),
            !message.contains("runc "), !message.contains("container process")
        else { return message }
        let detail: Substring = message[start...]
        let quoted: [Substring] = detail.split(separator: "`", omittingEmptySubsequences: false)
        let name: String = quoted.dropFirst().dropLast().joined(separator: "`")
        let cause: String
        if detail.contains("executable file `") {
            let isPath: Bool = name.contains("/")
            let reason: String =
                isPath ? "stat \(name): no such file or directory" : "executable file not found in $PATH"
            cause = "exec: \"\(name)\": \(reason)"
        } else if ["open executable", "is not a regular file", "it is not executable"].contains(where: detail.contains)
        {
            // crun 1.8 does not name the program.
            cause = "exec: " + (name.isEmpty ? "" : "\"\(name)\": ") + "permission denied"
        } else if detail.contains("chdir"), detail.contains("No such file") {
            cause = "chdir to cwd (\"\(name)\") set in config.json failed: no such file or directory"
        } else {
            return message
        }
        return message[..<start] + "unable to start container process: \(cause): unknown"
    }
}
