import SwarmCore

/// What one container may resolve.
package struct ResolverScope: Sendable, Equatable, Codable {
    /// In order of preference, never the ingress network.
    package var networks: [String]
    /// False when the container is on internal networks only, or its egress list is `none`.
    package var forwardsUpstream: Bool
    /// True if it has an egress list, which queries to its own servers must pass.
    package var hasEgressList: Bool?
    /// The container's own `ndots`; above 0, unknown single-label names are not forwarded.
    package var ndots: Int
    /// The container's own `--dns-option` values. If there are none, the host's options apply.
    package var options: [String]
    /// The container's own search domains; nil takes the host's.
    package var search: [String]?
    /// The stack of the container's service. Its names hide equal names of other stacks.
    package var stack: String?
    /// The container's service, whose name gives it also the tasks that do not listen yet.
    package var serviceID: String?
    /// Names that only this container uses, with those that they stand for.
    private(set) var links: [Name: Name] = [:]

    /// - Parameter links: names of others by those that only this container uses; what is no domain name is left out.
    package init(
        networks: [String], forwardsUpstream: Bool = true, ndots: Int = 0, links: [String: String] = [:],
        options: [String] = [], search: [String] = []
    ) {
        (self.options, self.search) = (options, search.isEmpty ? nil : search)
        (self.networks, self.forwardsUpstream, self.ndots) = (networks, forwardsUpstream, ndots)
        for (alias, target) in links.sorted(by: { $0.key < $1.key }) {
            guard let alias = Name(alias)?.lowercased, let target = Name(target)?.lowercased else { continue }
            self.links[alias] = target
        }
    }
}

/// What to do with a query.
package enum Resolution: Sendable, Equatable {
    case answer([UInt8])
    /// Malformed; the bytes say so to the client.
    case malformed([UInt8])
    /// Not for us to answer.
    case forward(Message)
    /// No answer may be sent.
    case drop
}

/// Answers queries about services, tasks and containers.
package enum ServiceResolver {
    /// Seconds; short so that clients follow a service as it moves.
    package static let timeToLive: UInt32 = 5
    package static let minimumPayload = 512
    package static let maximumPayload = 4096

    /// The most bytes the sender of `query` takes.
    package static func limit(_ query: Message, isStream: Bool) -> Int {
        if isStream { return MessageWriter.maximumLength }
        return min(max(Int(query.payloadSize ?? 0), minimumPayload), maximumPayload)
    }

    package static func resolve(
        _ bytes: [UInt8], isStream: Bool, in directory: DirectoryIndex, scope: ResolverScope,
        using generator: inout some RandomNumberGenerator
    ) -> Resolution {
        guard bytes.count >= Message.headerLength, bytes[2] & 0x80 == 0 else { return .drop }
        let id = UInt16(bytes[0]) << 8 | UInt16(bytes[1])
        var reader = MessageReader(bytes)
        guard let (query, _) = try? reader.message() else { return .malformed(MessageWriter.formatError(id: id)) }
        let limit = limit(query, isStream: isStream)
        guard query.opcode == 0 else { return .answer(respond(query, .notImplemented)) }
        guard query.question.recordClass == Question.internet else { return forward(query, scope) }
        let name = query.question.name.lowercased
        let (type, lookup) = (query.question.type, NameLookup(directory: directory, scope: scope))
        if type == Question.srv {
            let response = SRVResponder(lookup: lookup).response(to: query, limit: limit, using: &generator)
            return response.map { .answer($0) } ?? forward(query, scope)
        }
        var records: [(type: UInt16, data: [UInt8])] = []
        if type == Question.ptr, let target = lookup.pointer(for: name) {
            records = [(type, target.wire + [0])]
        } else {
            guard let match = lookup.find(name) else {
                // Clients may cache an upstream server's denial for an hour, and the slot's task may come any moment.
                return lookup.isSlotName(name) ? .answer(respond(query, .noSuchName)) : forward(query, scope)
            }
            if type == Question.a || type == Question.any {
                records += match.addresses.shuffled(using: &generator).map { (Question.a, $0.bytes) }
            }
            if type == Question.aaaa || type == Question.any {
                records += match.ipv6Addresses.shuffled(using: &generator).map { (Question.aaaa, $0.bytes) }
            }
        }
        var writer = MessageWriter(responseTo: query, code: .noError, limit: limit)
        for record in records {
            guard writer.answer(type: record.type, timeToLive: timeToLive, data: record.data) else { break }
        }
        writer.finish()
        return .answer(writer.bytes)
    }

    /// An empty response.
    package static func respond(_ query: Message, _ code: ResponseCode) -> [UInt8] {
        var writer = MessageWriter(responseTo: query, code: code, limit: MessageWriter.maximumLength)
        writer.finish()
        return writer.bytes
    }

    /// A name that may not leave does not exist, so that the client goes on with its search list.
    private static func forward(_ query: Message, _ scope: ResolverScope) -> Resolution {
        let staysHere = scope.ndots > 0 && query.question.name.isSingleLabel
        return scope.forwardsUpstream && !staysHere ? .forward(query) : .answer(respond(query, .noSuchName))
    }
}
