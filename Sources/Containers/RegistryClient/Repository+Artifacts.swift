import AsyncHTTPClient
import FoundationEssentials
import HostSystem
import NIOHTTP1
package import SwarmCore
import SwarmModel

/// An entry in the list of the manifests that refer to an image, such as its signatures.
package struct Referrer: Sendable, Equatable, Decodable {
    package var digest: String
    package var artifactType: String?
    package var annotations: [String: String]?
}

/// Reads the artifacts that are attached to an image (OCI distribution specification, "Listing Referrers").
extension Repository {
    private static let maximumReferrerPages = 8

    private struct ReferrerList: Decodable { var manifests: [Referrer]? }
    private struct ArtifactManifest: Decodable { var layers: [BlobDescriptor]? }

    /// Uses the referrers API or, if the registry has none, the index that clients maintain under a tag.
    package func referrers(of digest: String) async throws(SwarmError) -> [Referrer] {
        var page = try await document(at: "referrers/\(digest)", absentOn: [400, 404, 405, 406, 501])
        if page == nil { page = try await document(at: "manifests/\(digest.replacing(":", with: "-"))") }
        var referrers: [Referrer] = []
        var pages = 1
        while let current = page {
            referrers += try decode(ReferrerList.self, current.bytes, "list of referrers").manifests ?? []
            guard let query = current.nextQuery, pages < Self.maximumReferrerPages else { break }
            page = try await document(at: "referrers/\(digest)?\(query)")
            pages += 1
        }
        return referrers.filter { ManifestDocument.isDigest($0.digest) }
    }

    /// The layers of the manifest with this tag or digest; none if there is no such manifest.
    package func artifactLayers(_ name: String) async throws(SwarmError) -> [BlobDescriptor] {
        guard let manifest = try await document(at: "manifests/\(name)") else { return [] }
        let layers = try decode(ArtifactManifest.self, manifest.bytes, "manifest \(name)").layers ?? []
        return layers.filter { ManifestDocument.isDigest($0.digest) && $0.size > 0 }
    }

    private func document(
        at path: String, absentOn statuses: Set<UInt> = [404]
    ) async throws(SwarmError) -> (bytes: [UInt8], nextQuery: String?)? {
        try await repeating { () async throws(TransferFailure) in
            let response = try await request(.GET, path, [("accept", MediaType.manifests.joined(separator: ", "))])
            guard response.status == .ok else {
                let failure = await failure(of: response, .manifest)
                guard statuses.contains(response.status.code) else { throw failure }
                return nil
            }
            let operation = HTTPExchange.shown(.GET, "\(address)/v2/\(reference.path)/\(path)")
            let bytes = try await HTTPExchange.collect(response, limit: ManifestDocument.bytesMax, what: operation)
            return (bytes, Self.nextQuery(response.headers))
        }
    }

    /// The query of `Link: <…?last=x>; rel="next"`. The rest of the link is ignored, so it cannot lead elsewhere.
    private static func nextQuery(_ headers: HTTPHeaders) -> String? {
        guard let link = headers["link"].first(where: { $0.contains("rel=\"next\"") || $0.contains("rel=next") })
        else { return nil }
        let query = link.prefix { $0 != ">" }.drop { $0 != "?" }.dropFirst()
        return query.isEmpty ? nil : String(query)
    }

    private func decode<Value: Decodable>(
        _ type: Value.Type, _ bytes: [UInt8], _ subject: String
    ) throws(SwarmError) -> Value {
        guard let value = try? JSONDecoder().decode(type, from: Data(bytes)) else {
            throw SwarmError(.unknown, "\(address) sent an invalid \(subject) for \(reference.familiarName)")
        }
        return value
    }
}
