/// The format version of the files that swarmd stores. Files without one have format 1 or 2.
///
/// Raise ``current`` when the previous release would misread what this one writes. A new optional field needs no new
/// format. `Sources/Documentation/reference/install.md` lists the formats.
package enum DataFormat {
    package static let current = 3

    /// Throws `failedPrecondition` if `subject`, usually a path, has a newer format than this build reads.
    ///
    /// Some files count their own layouts; `supported` is then the newest of those.
    package static func check(_ version: Int, of subject: String, supported: Int = current) throws(SwarmError) {
        guard version > supported else { return }
        throw SwarmError(
            .failedPrecondition,
            "cannot open \(subject): a newer release of swarmd wrote it in format \(version), and this release reads "
                + "formats up to \(supported). It was left unchanged. Install the newer release again")
    }
}

/// Encodes a record with the key `formatVersion` beside its own keys. Decode the record by its own type.
package struct Versioned<Record: Encodable>: Encodable {
    private enum CodingKeys: CodingKey { case formatVersion }

    private let record: Record

    package init(_ record: Record) { self.record = record }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(DataFormat.current, forKey: .formatVersion)
        try record.encode(to: encoder)
    }
}

/// Reads only the version of a ``Versioned`` record, whatever else the record holds.
package struct FormatHeader: Decodable, Sendable {
    package let formatVersion: Int?
}
