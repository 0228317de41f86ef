package import Membership
package import SwarmCore

/// What gossip sends, as bytes; datagrams stay within ``GossipDatagram/sizeBound``.
///
/// The body, each claim and each member go behind their length. A reader skips those of an unknown kind, and
/// ignores fields that a newer release appends to them or to the whole.
package enum GossipCodec {
    package static let version = WireVersion.current
    /// Members of one exchange; the membership protocol has its own, smaller bound.
    package static let membersMax = 1 << 16

    package static func encode(_ datagram: GossipDatagram) -> [UInt8] {
        var writer = WireWriter()
        writer.reserve(datagram.sizeBound)
        writer.byte(version)
        writer.text(datagram.from)
        writer.skippable { encode(datagram.body, &$0) }
        writer.count(datagram.claims.count)
        for claim in datagram.claims { writer.skippable { $0.claim(claim) } }
        return writer.bytes
    }

    private static func encode(_ body: GossipDatagram.Body, _ writer: inout WireWriter) {
        switch body {
        case .ping(let sequence, let target):
            writer.byte(1)
            writer.number(sequence)
            writer.text(target)
        case .pingRequest(let sequence, let target, let address):
            writer.byte(2)
            writer.number(sequence)
            writer.text(target)
            writer.peerAddress(address)
        case .ack(let sequence):
            writer.byte(3)
            writer.number(sequence)
        case .nack(let sequence):
            writer.byte(4)
            writer.number(sequence)
        case .gossip: writer.byte(5)
        }
    }

    package static func decodeDatagram(_ bytes: [UInt8]) throws(SwarmError) -> GossipDatagram {
        var reader = WireReader(bytes, "a gossip datagram")
        if bytes.first == 1 { return try reader.datagramOfVersion1() }
        try reader.readWireVersion()
        let from = try reader.text()
        let body = try reader.skippable { reader throws(SwarmError) in try reader.datagramBody() }
        let claims = try reader.list(each: 3, max: MembershipConfiguration.claimsPerDatagramMax) {
            reader throws(SwarmError) in try reader.skippable { reader throws(SwarmError) in try reader.claim() }
        }
        return GossipDatagram(from: from, body: body ?? .gossip, claims: claims.compactMap(\.self))
    }

    package static func encode(_ exchange: StateExchange) -> [UInt8] {
        var writer = WireWriter()
        writer.byte(version)
        writer.text(exchange.from)
        writer.count(exchange.members.count)
        for member in exchange.members {
            writer.skippable { writer in
                writer.text(member.id)
                writer.byte(member.status.rawValue)
                writer.number(member.incarnation)
                writer.contact(member.contact)
            }
        }
        return writer.bytes
    }

    package static func decodeExchange(_ bytes: [UInt8]) throws(SwarmError) -> StateExchange {
        var reader = WireReader(bytes, "an exchange of members")
        try reader.readWireVersion()
        let from = try reader.text()
        let members = try reader.list(each: 10, max: membersMax) { reader throws(SwarmError) in
            try reader.skippable { reader throws(SwarmError) in try reader.member() }
        }
        return StateExchange(from: from, members: members.compactMap(\.self))
    }
}

extension WireWriter {
    fileprivate mutating func peerAddress(_ address: PeerAddress) {
        text(address.host)
        byte(UInt8(address.port >> 8))
        byte(UInt8(address.port & 0xFF))
    }

    fileprivate mutating func contact(_ contact: Contact) {
        peerAddress(contact.address)
        byte(contact.metadata.role.rawValue)
        texts(contact.metadata.addresses)
        text(contact.metadata.dataPathAddress)
        text(contact.metadata.version)
    }

    fileprivate mutating func claim(_ claim: Claim) {
        text(claim.subject)
        number(claim.incarnation)
        switch claim.content {
        case .alive(let contact):
            byte(1)
            self.contact(contact)
        case .suspect(let accuser, let silentMilliseconds):
            byte(2)
            text(accuser)
            number(UInt64(silentMilliseconds))
        case .dead(let accuser):
            byte(3)
            text(accuser)
        case .left: byte(4)
        }
    }
}

extension WireReader {
    /// Release 0.5 sends this form, which has no lengths, to a host that it has not heard from.
    fileprivate mutating func datagramOfVersion1() throws(SwarmError) -> GossipDatagram {
        _ = try byte()
        let from = try text()
        let body = try datagramBody()
        let claims = try list(each: 3, max: MembershipConfiguration.claimsPerDatagramMax) {
            reader throws(SwarmError) in try reader.claim()
        }
        try end()
        return GossipDatagram(from: from, body: body, claims: claims)
    }

    fileprivate mutating func datagramBody() throws(SwarmError) -> GossipDatagram.Body {
        switch try byte() {
        case 1: return .ping(sequence: try number(), target: try text())
        case 2: return .pingRequest(sequence: try number(), target: try text(), address: try peerAddress())
        case 3: return .ack(sequence: try number())
        case 4: return .nack(sequence: try number())
        case 5: return .gossip
        case let other: throw unknown("gossip \(other)")
        }
    }

    fileprivate mutating func peerAddress() throws(SwarmError) -> PeerAddress {
        let host = try text()
        return PeerAddress(host: host, port: UInt16(try byte()) << 8 | UInt16(try byte()))
    }

    fileprivate mutating func contact() throws(SwarmError) -> Contact {
        let address = try peerAddress()
        let code = try byte()
        guard let role = MemberMetadata.Role(rawValue: code) else {
            throw unknown("role \(code)")
        }
        return Contact(
            address: address,
            metadata: MemberMetadata(
                role: role, addresses: try texts(), dataPathAddress: try text(), version: try text()))
    }

    fileprivate mutating func claim() throws(SwarmError) -> Claim {
        let (subject, incarnation) = (try text(), try number())
        let content: Claim.Content
        switch try byte() {
        case 1: content = .alive(try contact())
        case 2:
            let accuser = try text()
            guard let silent = UInt32(exactly: try number()) else { throw damaged("a silence is too long") }
            content = .suspect(by: accuser, silentMilliseconds: silent)
        case 3: content = .dead(by: try text())
        case 4: content = .left
        case let other: throw unknown("claim \(other)")
        }
        return Claim(subject: subject, incarnation: incarnation, content: content)
    }

    fileprivate mutating func member() throws(SwarmError) -> Member {
        let id = try text()
        let code = try byte()
        guard let status = MemberStatus(rawValue: code) else { throw unknown("status \(code)") }
        let incarnation = try number()
        return Member(id: id, contact: try contact(), incarnation: incarnation, status: status)
    }
}
