/// Looks for the addresses of a name without dots in a container's search domains.
///
/// Containers have `ndots:0`, so that a service's name wins over any domain. musl then never searches by itself.
package struct DomainSearch: Sendable {
    package static let domainsMax: Int = 8

    package enum Step: Sendable, Equatable {
        case ask([UInt8], Message)
        /// Nil if no server responded.
        case respond([UInt8]?)
    }

    private let query: Message
    private var names: ArraySlice<Name>
    private var hasBegun: Bool = false
    /// The response if no domain has the name.
    private var fallback: [UInt8]?

    /// Nil for a query that needs no search.
    package init?(_ query: Message, domains: [String]) {
        let question: Question = query.question
        guard question.name.isSingleLabel, [Question.a, Question.aaaa].contains(question.type) else { return nil }
        self.query = query
        names = domains.compactMap { Name($0).flatMap(question.name.appending) }.filter { !$0.isSingleLabel }
            .prefix(Self.domainsMax)
        if names.isEmpty { return nil }
    }

    /// Takes the response for the bare name first, and then those that ``Step/ask(_:_:)`` called for.
    package mutating func receive(_ response: [UInt8]?) -> Step {
        let bytes: [UInt8] = response ?? []
        var reader: MessageReader = MessageReader(bytes)
        let parsed: (Message, [Record])? = try? reader.message()
        let answers: [Record] = parsed.map { Array($0.1.prefix(Int(bytes[6]) << 8 | Int(bytes[7]))) } ?? []
        let code: ResponseCode? = parsed?.0.code
        let hasAddress: Bool = answers.contains { $0.type == query.question.type }
        if !hasBegun {
            (hasBegun, fallback) = (true, response)
        } else if code == .noError, let name = parsed?.0.question.name {
            fallback = hasAddress ? alias(to: name, answers, in: bytes) : ServiceResolver.respond(query, .noError)
        } else if code != .noSuchName {
            // A later domain must not answer for one that only failed.
            return .respond(fallback)
        }
        // Most hosts have no IPv6 address, and must not get that of a namesake in the next domain.
        let isFinal: Bool = code == .noError && (hasAddress || query.question.type == Question.aaaa)
        guard !isFinal, let name = names.popFirst() else { return .respond(fallback) }
        var next: Message = query
        (next.question.name, next.wantsSignatures) = (name, false)
        let writer: MessageWriter = MessageWriter(
            query: next.question, id: next.id, flags: next.flags, edns: next.payloadSize != nil, signatures: false)
        return .ask(writer.bytes, next)
    }

    /// A CNAME record keeps the canonical name. The lifetime is short, because a service may take the name.
    private func alias(to name: Name, _ answers: [Record], in bytes: [UInt8]) -> [UInt8] {
        var reader: MessageReader = MessageReader(bytes)
        let last: Record? = answers.last { $0.type == Question.cname }
        let target: [UInt8] = (last.flatMap { try? reader.name(at: $0.dataOffset) } ?? name).wire + [0]
        let lifetime: UInt32 = answers.map(\.timeToLive).reduce(ServiceResolver.timeToLive, min)
        var writer: MessageWriter = MessageWriter(responseTo: query, code: .noError, limit: MessageWriter.maximumLength)
        _ = writer.answer(type: Question.cname, timeToLive: lifetime, data: target)
        let owner: Int = writer.bytes.count - target.count
        for record in answers where record.type == query.question.type {
            let data: [UInt8] = Array(bytes[record.dataOffset..<record.dataOffset + record.dataLength])
            _ = writer.answer(ownerAt: owner, type: record.type, timeToLive: lifetime, data: data)
        }
        writer.finish()
        return writer.bytes
    }
}
