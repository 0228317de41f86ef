import SwarmCore

/// A hash of a service's encoded endpoints, so that every field counts, including those added later.
///
/// Releases may compute different fingerprints for the same endpoints. The leader then sends them once more when the
/// session opens, and compares only its own fingerprints afterwards.
struct EndpointFingerprint: Sendable {
    let service: ServiceEndpoints
    let value: UInt64
    /// The sum of the tasks' digests.
    private let taskSum: UInt64

    /// Tasks that are unchanged since `former` are not read: a service may have thousands.
    init(_ service: ServiceEndpoints, after former: EndpointFingerprint? = nil) {
        var sum: UInt64 = former?.taskSum ?? 0
        for change in service.endpoints.changes(since: former?.service.endpoints ?? []) {
            if let old = change.old { sum &-= Self.digest(of: old) }
            if let new = change.new { sum &+= Self.digest(of: new) }
        }
        var rest = service
        rest.endpoints = []
        (self.service, taskSum, value) = (service, sum, sum &+ Self.digest(of: rest))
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
