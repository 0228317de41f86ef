import SwarmCore

/// A hash of a service's encoded endpoints, so that every field counts, including those added later.
///
/// Releases may compute different fingerprints for the same endpoints. The leader then sends them once more when the
/// session opens, and compares only its own fingerprints afterwards.
struct EndpointFingerprint: Sendable {
    let service: ServiceEndpoints
    let value: UInt64
    /// One for each task.
    private let digests: [UInt64]

    /// Tasks that are unchanged since `former` are not encoded again: a service may have thousands.
    init(_ service: ServiceEndpoints, after former: EndpointFingerprint? = nil) {
        let known = former?.service.endpoints ?? []
        let knownDigests = former?.digests ?? []
        var next = 0
        // Both lists are in the order of their tasks' identifiers.
        digests = service.endpoints.map { endpoint in
            while next < known.count, known[next].taskID < endpoint.taskID { next += 1 }
            return next < known.count && known[next] == endpoint ? knownDigests[next] : Self.digest(of: endpoint)
        }
        var rest = service
        rest.endpoints = []
        value = digests.reduce(Self.digest(of: rest), &+)
        self.service = service
    }

    private static func digest(of value: some Encodable) -> UInt64 {
        do { return Packed.digest(of: try Packed.encode(value)[...]) } catch {
            preconditionFailure("endpoints are always encodable: \(error)")
        }
    }
}

extension ServiceEndpoints {
    var fingerprint: UInt64 { EndpointFingerprint(self).value }
}
