import FoundationEssentials

/// The explanation in the body of an error response.
enum RegistryErrors {
    /// The OCI distribution specification's `errors`, Docker Hub's `details`, an API gateway's `message`, and OAuth's
    /// `error` and `error_description`.
    private struct Body: Decodable {
        var errors: [Entry]?
        var details: Text?
        var message: Text?
        var error: Text?
        var errorDescription: Text?

        enum CodingKeys: String, CodingKey {
            case errors, details, message, error
            case errorDescription = "error_description"
        }
    }

    private struct Entry: Decodable {
        var code: Text?
        var message: Text?
        var detail: Text?
    }

    /// A member that is ignored unless it is a string.
    private struct Text: Decodable {
        var value: String?
        init(from decoder: any Decoder) { value = try? decoder.singleValueContainer().decode(String.self) }
    }

    private static let maximumLength = 400

    /// The first error's code, if it has one, and the text of all errors. Returns nil for an empty body and for HTML.
    static func words(_ body: [UInt8]) -> (code: String, text: String)? {
        let parsed = try? JSONDecoder().decode(Body.self, from: Data(body))
        let text = printable(parsed.map(describe) ?? String(validating: body, as: UTF8.self) ?? "")
        guard !text.isEmpty, !text.hasPrefix("<") else { return nil }
        return (parsed?.errors?.first?.code?.value ?? "", text)
    }

    private static func describe(_ body: Body) -> String {
        guard let errors = body.errors, !errors.isEmpty else {
            return join([body.error, body.errorDescription, body.message, body.details].map { $0?.value })
        }
        return errors.map { entry in
            let code = entry.code?.value?.lowercased().replacing("_", with: " ")
            return join([code, entry.message?.value ?? code, entry.detail?.value])
        }.joined(separator: "; ")
    }

    private static func join(_ parts: [String?]) -> String {
        parts.compactMap(\.self).filter { !$0.isEmpty }.joined(separator: ": ")
    }

    /// One line without control characters, because it goes to terminals and logs.
    private static func printable(_ text: String) -> String {
        let words = text.unicodeScalars.split { $0 == " " || $0.properties.generalCategory == .control }
        return String(words.map { String($0) }.joined(separator: " ").prefix(maximumLength))
    }
}
