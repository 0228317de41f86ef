package import SwarmCore

/// No message repeats a value, because an address or a variable may hold a secret.
extension BackupTarget {
    package static let schemes: [String] = ["s3", "sftp", "rest", "b2", "azure", "gs", "swift", "local"]
    /// Other variables could make restic run a program, or read other files of the node.
    package static let variables: [String] = [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_DEFAULT_REGION", "B2_ACCOUNT_ID",
        "B2_ACCOUNT_KEY", "AZURE_ACCOUNT_NAME", "AZURE_ACCOUNT_KEY", "AZURE_ACCOUNT_SAS", "AZURE_ENDPOINT_SUFFIX",
        "GOOGLE_PROJECT_ID", "GOOGLE_ACCESS_TOKEN", "GOOGLE_APPLICATION_CREDENTIALS", "RESTIC_REST_USERNAME",
        "RESTIC_REST_PASSWORD", "RESTIC_COMPRESSION", "RESTIC_PACK_SIZE", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY",
        "ST_AUTH", "ST_USER", "ST_KEY",
    ]
    /// Allows the many variables of OpenStack.
    private static let variablePrefix: String = "OS_"
    private static let maximumVariables: Int = 32

    /// Where `ssh` connects for an SFTP address.
    package struct SSHServer: Sendable, Equatable {
        package var user: String?
        package var host: String
        package var port: UInt16
    }

    /// `local` for a directory.
    package var scheme: String { address.hasPrefix("/") ? "local" : String(address.prefix { $0 != ":" }) }
    package var isDirectory: Bool { scheme == "local" }

    /// The address with `***` in the place of its password.
    package var shownAddress: String {
        guard let range = passwordRange else { return address }
        return address[..<range.lowerBound] + "***" + address[range.upperBound...]
    }

    /// The texts to remove from restic's messages, the longest first.
    package var secrets: [String] {
        let words: [String] = ["KEY", "TOKEN", "SAS", "PASSWORD", "SECRET", "PROXY"]
        let values: [String] = environment.filter { name, _ in
            name != "NO_PROXY" && words.contains { name.split(separator: "_").contains($0[...]) }
        }.map(\.value)
        return (values + [password] + [passwordRange].compactMap { $0.map { String(address[$0]) } })
            .sorted { $0.utf8.count > $1.utf8.count }
    }

    /// Nil unless the address is `sftp:[USER@]HOST:PATH` or `sftp://[USER@]HOST[:PORT]/PATH`.
    package var sshServer: SSHServer? {
        guard scheme == "sftp" else { return nil }
        let isURL: Bool = address.hasPrefix("sftp://")
        let halves: [Substring] = address.dropFirst(isURL ? 7 : 5)
            .split(separator: isURL ? "/" : ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard halves.count == 2, !halves[1].isEmpty else { return nil }
        var (user, host, port): (Substring?, Substring, UInt16?) = (nil, halves[0], 22)
        if let at = host.lastIndex(of: "@") { (user, host) = (host[..<at], host[at...].dropFirst()) }
        if !host.hasSuffix("]"), let colon = host.lastIndex(of: ":") {
            (host, port) = (host[..<colon], UInt16(host[colon...].dropFirst()))
        }
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        func isName(_ text: Substring, or others: String) -> Bool {
            !text.isEmpty && text.first != "-" && text.isAlphanumeric(or: others)
        }
        guard let port, port > 0, isName(host, or: ".-_:"), user.map({ isName($0, or: ".-_@") }) ?? true else {
            return nil
        }
        return SSHServer(user: user.map(String.init), host: String(host), port: port)
    }

    package func validate() throws(SwarmError) {
        try Self.check(address, "address", maximumBytes: 2048)
        try Self.check(password, "password", maximumBytes: 1024)
        for (text, name) in [(sshKey, "SSH key"), (knownHosts, "list of known hosts"), (caCertificates, "CA file")] {
            if let text { try Self.check(text, name, maximumBytes: 64 << 10) }
        }
        try validateAddress()
        try validateEnvironment()
        guard (sshKey != nil) == (scheme == "sftp"), (knownHosts != nil) == (scheme == "sftp") else {
            throw Self.invalid(
                scheme == "sftp"
                    ? "SFTP needs --ssh-key and --known-hosts. 'ssh-keyscan HOST' prints the lines for the latter"
                    : "--ssh-key and --known-hosts are only for an sftp: address")
        }
    }

    private func validateAddress() throws(SwarmError) {
        let rest: Substring = address.hasPrefix("/") ? address[...] : address.dropFirst(scheme.count + 1)
        guard Self.schemes.contains(scheme), !rest.isEmpty else {
            throw Self.invalid(
                "the address must be an absolute directory, or begin with one of "
                    + Self.schemes.map { $0 + ":" }.joined(separator: " "))
        }
        guard !address.utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) else {
            throw Self.invalid("the address has a control character")
        }
        let names: [Substring] = rest.split(separator: "/")
        if isDirectory, rest.first != "/" || names.isEmpty || names.contains("..") {
            throw Self.invalid("the directory must be an absolute path below /, without '..'")
        }
        if scheme == "sftp", sshServer == nil {
            throw Self.invalid("write an SFTP address as sftp:USER@HOST:/PATH or sftp://USER@HOST:PORT//PATH")
        }
    }

    private func validateEnvironment() throws(SwarmError) {
        guard environment.count <= Self.maximumVariables else {
            throw Self.invalid("it has more than \(Self.maximumVariables) variables")
        }
        for (name, value) in environment.sorted(by: <) {
            let isName: Bool = name.utf8.count <= 64 && name.allSatisfy { $0 == "_" || $0.isASCII && $0.isUppercase }
            guard isName, Self.variables.contains(name) || name.hasPrefix(Self.variablePrefix) else {
                throw Self.invalid(
                    "\(isName ? "the variable " + name : "a variable's name") is not allowed. Use "
                        + Self.variables.joined(separator: ", ") + " or \(Self.variablePrefix)*")
            }
            try Self.check(value, "variable " + name, maximumBytes: 8192)
        }
        // Without them, restic would act with the cloud identity of whichever node it runs on.
        if scheme == "s3", environment["AWS_ACCESS_KEY_ID"] == nil || environment["AWS_SECRET_ACCESS_KEY"] == nil {
            throw Self.invalid("S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Set them, or use --env-file")
        }
    }

    /// In `SCHEME:…//USER:PASSWORD@HOST`. It reaches to the last `@`, because users forget to escape a slash.
    private var passwordRange: Range<String.Index>? {
        guard !isDirectory, scheme != "sftp", let at = address.lastIndex(of: "@"),
            let slash = address[..<at].firstIndex(of: "/"), let colon = address[slash..<at].firstIndex(of: ":")
        else { return nil }
        return address.index(after: colon)..<at
    }

    private static func check(_ text: String, _ name: String, maximumBytes: Int) throws(SwarmError) {
        guard !text.isEmpty else { throw invalid("the \(name) is empty") }
        guard text.utf8.count <= maximumBytes else { throw invalid("the \(name) has more than \(maximumBytes) bytes") }
        guard !text.utf8.contains(0) else { throw invalid("the \(name) has a NUL byte") }
    }

    private static func invalid(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "invalid backup target: " + reason)
    }
}
