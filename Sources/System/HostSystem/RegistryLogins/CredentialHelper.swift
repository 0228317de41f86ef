import FoundationEssentials
package import SwarmCore

/// A `docker-credential-NAME` program. Every method blocks until the program has exited.
package struct CredentialHelper: Sendable {
    private let name: String
    private let environment: [String: String]
    private let timeout: Duration

    /// The user name that marks a secret as an identity token.
    private static let tokenUsername = "<token>"
    private static let notFoundMessage = "credentials not found in native keychain"
    private static let maximumMessageLength = 400
    private static let maximumOutputBytes = 1 << 20

    package init(_ name: String, environment: [String: String], timeout: Duration) throws(SwarmError) {
        guard !name.contains("/") else {
            throw SwarmError(
                .invalidArgument,
                "invalid credential helper \"\(name)\": give the NAME of a docker-credential-NAME program in $PATH")
        }
        (self.name, self.environment, self.timeout) = ("docker-credential-" + name, environment, timeout)
    }

    /// Returns nil if the helper has no login for the server.
    package func get(_ server: String) throws(SwarmError) -> Login? {
        guard let output = try run("get", Array(server.utf8)) else { return nil }
        // The output is not quoted, because it may hold the secret.
        guard let fields = try? JSONDecoder().decode(StringFields.self, from: Data(output)) else {
            throw SwarmError(.unknown, "\(name) get did not print a JSON object")
        }
        let login =
            fields["username"] == Self.tokenUsername
            ? Login(identityToken: fields["secret"]) : Login(username: fields["username"], password: fields["secret"])
        return login.isEmpty ? nil : login
    }

    package func store(_ login: Login, for server: String) throws(SwarmError) {
        let isToken = !login.identityToken.isEmpty
        let secret = isToken ? login.identityToken : login.password
        let fields = ["ServerURL": server, "Username": isToken ? Self.tokenUsername : login.username, "Secret": secret]
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let request = try? encoder.encode(fields), try run("store", Array(request), hiding: secret) != nil else {
            throw SwarmError(.unknown, "\(name) did not store the login")
        }
    }

    /// Succeeds if the helper has no login for the server.
    package func erase(_ server: String) throws(SwarmError) {
        _ = try run("erase", Array(server.utf8))
    }

    /// Returns the output, or nil if the helper reports that it has no such login.
    private func run(_ action: String, _ input: [UInt8], hiding secret: String = "") throws(SwarmError) -> [UInt8]? {
        let result = try execute(action, input)
        if result.succeeded { return result.output }
        var text = result.text
        if text.contains(Self.notFoundMessage) { return nil }
        if !secret.isEmpty { text.replace(secret, with: "xxxxx") }
        let words = text.unicodeScalars.split { $0 == " " || $0.properties.generalCategory == .control }
        let message = words.map { String($0) }.joined(separator: " ").prefix(Self.maximumMessageLength)
        let isQuotable = !message.isEmpty && !message.lowercased().contains("\"secret\"")
        throw SwarmError(.unknown, "\(name) \(action) failed", cause: isQuotable ? String(message) : nil)
    }

    /// The helper shares the terminal and standard error, so that it can prompt for a passphrase.
    private func execute(_ action: String, _ input: [UInt8]) throws(SwarmError) -> ChildProcess.Outcome {
        let directories = (environment["PATH"] ?? Program.systemPath).split(separator: ":").map(String.init)
        guard let path = Program.find(name, in: directories) else {
            throw SwarmError(.notFound, "\(name): executable file not found in $PATH")
        }
        var program = Program(path, [action], environment: environment.map { "\($0.key)=\($0.value)" })
        (program.name, program.input, program.errors) = (name, .bytes(input), .inherited)
        let outcome: ChildProcess.Outcome
        do { outcome = try program.start().wait(timeout: timeout, output: .killAbove(Self.maximumOutputBytes)) } catch {
            throw SwarmError(.unavailable, "cannot run \(path)", cause: error.reason)
        }
        switch outcome.exceeded {
        case nil: return outcome
        case .time:
            let limit: String = GoDuration.format(timeout.wholeNanoseconds)
            throw SwarmError(.deadlineExceeded, "\(name) did not finish within \(limit)")
        case .output: throw SwarmError(.resourceExhausted, "\(name) printed more than \(Self.maximumOutputBytes) bytes")
        }
    }
}
