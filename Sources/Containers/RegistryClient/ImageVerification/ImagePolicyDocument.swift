import FoundationEssentials
import LibCrypto
package import SwarmCore
package import SwarmModel

/// Reads an image policy that a client sent.
package enum ImagePolicyDocument {
    package static let maximumBytes = 192 << 10

    /// Refuses unknown fields, because a misspelled requirement would otherwise be missing unnoticed.
    package static func parse(_ json: [UInt8]) throws(SwarmError) -> ImagePolicy {
        let policy: ImagePolicy
        do {
            _ = try JSONDecoder().decode(FieldCheck.self, from: Data(json))
            policy = try JSONDecoder().decode(ImagePolicy.self, from: Data(json))
        } catch let error as SwarmError {
            throw error
        } catch {
            throw ImagePolicy.invalid(
                "it must be a JSON object with the lists of strings Allow and Keys, the Boolean RequireDigest, and "
                    + "Scanner with a URL, a Token, a Timeout in nanoseconds, a Mode and an ExemptStack")
        }
        try policy.validate()
        _ = try policy.verificationKeys()
        return policy
    }

    private struct FieldCheck: Decodable {
        init(from decoder: any Decoder) throws {
            let policy = try decoder.container(keyedBy: AnyKey.self)
            try Self.check(policy.allKeys, known: ImagePolicy.CodingKeys.allCases.map(\.rawValue))
            let key = AnyKey(stringValue: ImagePolicy.CodingKeys.scanner.rawValue)
            guard let scanner = try? policy.nestedContainer(keyedBy: AnyKey.self, forKey: key) else { return }
            try Self.check(scanner.allKeys, known: ImageScanner.CodingKeys.allCases.map(\.rawValue))
        }

        private static func check(_ fields: [AnyKey], known: [String]) throws(SwarmError) {
            guard let unknown = fields.map(\.stringValue).sorted().first(where: { !known.contains($0) }) else { return }
            throw ImagePolicy.invalid(
                "unknown field \(String(unknown.prefix(64)).debugDescription): use \(known.joined(separator: ", "))")
        }
    }
}

extension ImagePolicy {
    func verificationKeys() throws(SwarmError) -> [VerificationKey] {
        var result: [VerificationKey] = []
        for (index, text) in (keys ?? []).enumerated() {
            do throws(CryptoError) {
                // An editor's byte order mark would hide the first line.
                let blocks = try PEMBlock.parse(Array(text.utf8.drop { $0 >= 0x80 }))
                guard blocks.count == 1, blocks[0].label == "PUBLIC KEY" else {
                    throw .malformed("it must be one PEM block of type PUBLIC KEY, as in cosign.pub")
                }
                result.append(try VerificationKey(subjectPublicKeyInfo: blocks[0].bytes))
            } catch { throw Self.invalid("key \(index + 1) cannot be used: \(error)") }
        }
        return result
    }
}
