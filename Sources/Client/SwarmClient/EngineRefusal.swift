package import SwarmCore

/// Classifies the engine's error responses.
///
/// Docker's API gives only a status and a message, so the cases that share a status are recognized here by their text.
package enum EngineRefusal {
    /// The message keeps Docker's prefix, which scripts match on.
    package static func error(status: Int, body: [UInt8]) -> SwarmError {
        let json = try? JSONValue(parsing: body)
        let message = json?["message"]?.text ?? trimmed(body)
        let code = code(status: status, message: message)
        guard !message.isEmpty else {
            return SwarmError(
                code, "request returned status \(status), check if the server supports the requested API version")
        }
        var reason: SwarmError.Reason? = code == .notFound && message.contains("No such image") ? .noSuchImage : nil
        if let refusal = RegistryRefusal(rawValue: json?["reason"]?.text ?? "") { reason = .registry(refusal) }
        let advice = message == unknownRoute ? "check the names, and connect to a current release of swarmd: " : ""
        return SwarmError(code, "Error response from daemon: \(advice)\(message)", reason: reason)
    }

    /// Whether the engine lacks the route, rather than the object that the request names.
    package static func isUnknownRoute(_ response: SwarmError) -> Bool {
        response.code == .notFound && response.message.hasSuffix(unknownRoute)
    }

    /// Whether a manager refused because the swarm has no leader.
    package static func isLeaderless(_ response: SwarmError) -> Bool { response.message.contains(noLeader) }

    private static let unknownRoute: String = "page not found"
    private static let noLeader: String = "The swarm does not have a leader"

    private static func code(status: Int, message: String) -> SwarmError.Code {
        // The status of this one depends on the engine's version.
        if message.contains("update out of sequence") { return .outdatedVersion }
        return switch status {
        case 400: .invalidArgument
        case 401: .unauthenticated
        case 403: .permissionDenied
        case 404: .notFound
        case 409: .conflict
        case 501: .unimplemented
        case 503: .unavailable
        // Docker's status for a lost quorum, which may be back in a moment.
        case 500 where message.contains(noLeader): .unavailable
        default: .unknown
        }
    }

    private static func trimmed(_ body: [UInt8]) -> String {
        var text = Substring(String(decoding: body, as: UTF8.self))
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }
}
