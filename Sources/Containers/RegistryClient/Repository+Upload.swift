import AsyncHTTPClient
import FoundationEssentials
package import HostSystem
import NIOHTTP1
package import SwarmCore

/// What a push sends.
extension Repository {
    package func reach() async throws(SwarmError) {
        _ = try await repeating { () async throws(TransferFailure) in try await connect() }
    }

    /// Sends a blob, unless the registry has it.
    /// - Parameter read: called anew for each attempt.
    /// - Returns: whether it was sent.
    package func upload(_ blob: BlobDescriptor, read: @escaping BlobSource) async throws(SwarmError) -> Bool {
        try await repeating { () async throws(TransferFailure) in
            let known = try await request(.HEAD, "blobs/\(blob.digest)", [])
            if known.status == .ok { return false }
            // A response to HEAD has no body, so the next request gets the reason for a denial.
            guard [.notFound, .unauthorized, .forbidden].contains(known.status) else {
                throw await failure(of: known, .upload)
            }
            let place = try await uploadPlace(for: blob)
            let response = try await request(.PUT, at: place, [], content: .blob(size: blob.size, read: read))
            guard response.status == .created else { throw await failure(of: response, .upload) }
            return true
        }
    }

    /// Where the registry wants the blob, with the digest that it is to verify.
    private func uploadPlace(for blob: BlobDescriptor) async throws(TransferFailure) -> String {
        let response = try await request(.POST, "blobs/uploads/", [])
        guard response.status == .accepted else { throw await failure(of: response, .upload) }
        let base = try await connect()
        guard let location = response.headers.first(name: "location"),
            let place = URL(string: location, relativeTo: URL(string: base))?.absoluteString
        else {
            throw TransferFailure(
                SwarmError(.unknown, "\(address) returned no upload URL for \(blob.digest)"), mayRetry: false)
        }
        guard !(base.hasPrefix("https:") && place.hasPrefix("http:")) else {
            throw TransferFailure(
                SwarmError(
                    .permissionDenied,
                    "\(address) requested an upload of \(blob.digest) without TLS, to \(place.prefix { $0 != "?" }): "
                        + "a proxy in front of it must forward X-Forwarded-Proto"),
                mayRetry: false)
        }
        return place + (place.contains("?") ? "&" : "?") + Self.encode([("digest", blob.digest)])
    }

    /// Gives an image, whose blobs the registry has, its name.
    package func put(_ manifest: [UInt8], mediaType: String, as tag: String) async throws(SwarmError) {
        try await repeating { () async throws(TransferFailure) in
            let response = try await request(
                .PUT, "manifests/\(tag)", [], content: .document(manifest, type: mediaType))
            guard response.status == .created else { throw await failure(of: response, .upload) }
        }
    }
}
