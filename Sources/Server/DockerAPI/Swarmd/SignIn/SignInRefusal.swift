import SwarmCore

extension SwarmError {
    /// It gets status 401, so the audit log records its reason.
    static func signInRefused(_ reason: String) -> SwarmError {
        SwarmError(.unauthenticated, "sign-in refused: \(reason)")
    }
}

extension String {
    /// A client's or a provider's text, for an error: short, and without control characters.
    var quotedExcerpt: String { String(decoding: utf8.prefix(255), as: UTF8.self).debugDescription }
}
