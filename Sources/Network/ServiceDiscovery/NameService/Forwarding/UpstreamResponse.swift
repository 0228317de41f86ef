/// A message from an upstream server, classified by what the forwarder must do with it.
package struct UpstreamResponse: Sendable, Equatable {
    package enum Kind: Sendable {
        /// The name exists.
        case positive
        /// The name or the record does not exist. An earlier server may know better.
        case negative
        /// SERVFAIL, REFUSED or another error: the next server is queried.
        case failure
        /// The query must be repeated over TCP.
        case truncated
    }

    /// AAAA and HTTPS. Resolvers query them together with A, and most names have none.
    private static let optionalTypes: Set<UInt16> = [28, 65]

    package let bytes: [UInt8]
    package let kind: Kind

    /// - Returns: nil if the bytes are not a response to the query with this ID and question.
    package init?(_ bytes: [UInt8], id: UInt16, question: Question) {
        guard bytes.count >= Message.headerLength else { return nil }
        // A truncated message may end inside a record, so the header and question are read without the records.
        var head = bytes
        head.replaceSubrange(6..<Message.headerLength, with: repeatElement(0, count: 6))
        var (headReader, reader) = (MessageReader(head), MessageReader(bytes))
        guard let (message, _) = try? headReader.message(), message.isResponse, message.id == id,
            message.question.name.lowercased == question.name.lowercased, message.question.type == question.type
        else { return nil }
        self.bytes = bytes
        if message.code != .noError && message.code != .noSuchName {
            kind = .failure
        } else if message.isTruncated || (try? reader.message()) == nil {
            kind = .truncated
        } else if message.code == .noSuchName {
            kind = .negative
        } else {
            let hasRecords = bytes[6] != 0 || bytes[7] != 0
            kind = hasRecords || Self.optionalTypes.contains(question.type) ? .positive : .negative
        }
    }
}
