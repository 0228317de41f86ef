/// A library's error that can be put into words for users. Its own description names functions and types.
package protocol PlainError: Error {
    var plainText: String { get }
}

extension DefaultStringInterpolation {
    /// Gives every `"\(error)"` the plain text, so that no message or log line has to ask for it.
    package mutating func appendInterpolation(_ error: any Error) {
        appendLiteral((error as? any PlainError)?.plainText ?? String(describing: error))
    }
}

extension CancellationError: PlainError {
    package var plainText: String { "the operation was cancelled" }
}

extension DecodingError: PlainError {
    package var plainText: String {
        // Only the JSON decoder gives an underlying error. Ours say what they mean.
        guard case .dataCorrupted(let context) = self, context.codingPath.isEmpty, context.underlyingError == nil
        else { return words(of: "it") }
        return context.debugDescription
    }
}
