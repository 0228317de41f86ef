package import SwarmCore

/// The content of one kind of ``CustomResource``.
package protocol ResourcePayload: Sendable, Codable {
    /// The kind's name, which follows the rules for a config's name. It is stored, so it never changes.
    static var kind: String { get }

    /// Runs on the node that receives the request, because the leader may not know this kind.
    func validate() throws(SwarmError)
}

/// The part of a ``CustomResource`` that a request sets.
package struct CustomResourceSpec: Sendable, Hashable, Codable {
    package var kind: String
    /// Unique within the kind, without regard to case.
    package var name: String
    package var labels: [String: String]
    package var payload: PackedValue

    package init(kind: String, name: String, labels: [String: String] = [:], payload: PackedValue) {
        (self.kind, self.name, self.labels, self.payload) = (kind, name, labels, payload)
    }

    /// Validates and packs the payload.
    package init<Payload: ResourcePayload>(
        name: String, labels: [String: String] = [:], _ payload: Payload
    ) throws(SwarmError) {
        try payload.validate()
        self.init(kind: Payload.kind, name: name, labels: labels, payload: try PackedValue(payload))
    }

    package func payload<Payload: ResourcePayload>(as type: Payload.Type) throws(SwarmError) -> Payload {
        try decode(type).value
    }

    /// Validates and sets the payload. Fields that a newer release wrote into the old one are kept.
    package mutating func setPayload<Payload: ResourcePayload>(_ new: Payload) throws(SwarmError) {
        try new.validate()
        payload = try PackedValue(new, with: decode(Payload.self).unknown)
    }

    /// The checks that apply to every kind.
    package func validate() throws(SwarmError) {
        try NameRule.checkFile(kind)
        try NameRule.checkFile(name)
        try SwarmLimit.checkLabels(labels, was: nil, for: "\(kind) \(name)")
        try SwarmLimit.resourcePayloadBytes.check(payload.bytes.count, was: nil, for: "\(kind) \(name)")
    }

    /// The size that counts towards the limit for its kind.
    package var size: Int { payload.bytes.count + SwarmLimit.size(ofLabels: labels) }

    package static func uniqueName(kind: String, name: String) -> String { kind + "/" + name }

    private func decode<Payload: ResourcePayload>(
        _ type: Payload.Type
    ) throws(SwarmError) -> (value: Payload, unknown: UnknownFields) {
        guard kind == Payload.kind else {
            throw SwarmError(.invalidArgument, "\(name) is a \(kind), not a \(Payload.kind)")
        }
        return try payload.decode(type)
    }

    enum CodingKeys: String, CodingKey { case kind = "Kind", name = "Name", labels = "Labels", payload = "Payload" }
}

/// A replicated object of any kind that is not one of Docker's. Managers store it without knowing the kind.
package struct CustomResource: Sendable, Codable, Equatable, SwarmObject {
    package var id: ObjectID
    package var version = ObjectVersion()
    package var createdAt = Timestamp.zero
    package var updatedAt = Timestamp.zero
    package var spec: CustomResourceSpec
    package var unknownFields = UnknownFields()

    package init(id: ObjectID, spec: CustomResourceSpec) { (self.id, self.spec) = (id, spec) }

    package var uniqueName: String? { CustomResourceSpec.uniqueName(kind: spec.kind, name: spec.name) }

    enum CodingKeys: String, CodingKey {
        case id = "ID", version = "Version", createdAt = "CreatedAt", updatedAt = "UpdatedAt", spec = "Spec"
    }
}
