import Edge
import SwarmCore

/// The certificates in Traefik's `acme.json`, of all its resolvers.
struct TraefikCertificateFile {
    /// With the beginning of the URL of the CA's directory.
    private(set) var certificates: [(pair: KeyPair, directory: String)] = []
    /// About the entries that are left out.
    private(set) var warnings: [String] = []

    init(_ bytes: [UInt8], at now: Timestamp) throws(SwarmError) {
        // Traefik creates the file empty. The parser's errors could quote a key.
        guard !bytes.isEmpty else { return }
        guard case .object(let resolvers)? = try? JSONValue(parsing: bytes),
            resolvers.allSatisfy({ $0.value["Certificates"] != nil })
        else { throw SwarmError(.invalidArgument, "cannot import the file: it is no acme.json of Traefik 2 or 3") }
        for resolver in resolvers.map(\.value) {
            let account: String? = resolver["Account"]?["Registration"]?["uri"]?.text
            for entry in resolver["Certificates"]?.elements ?? [] {
                func field(_ name: String) -> [UInt8] { Base64.decode(Array((entry[name]?.text ?? "").utf8)) ?? [] }
                do throws(SwarmError) {
                    let pair: KeyPair = try KeyPair(chain: field("certificate"), key: field("key"))
                    guard pair.notAfter > now else { throw SwarmError(.invalidArgument, "it has expired") }
                    certificates.append((pair, account.map { "https://\(URLParts($0).authority)/" } ?? ""))
                } catch { warnings.append("skipped \(entry["domain"]?["main"]?.text ?? "an entry"): \(error)") }
            }
        }
    }
}
