import CNetlink
import Glibc
import Overlay
import SwarmCore

/// Reads and changes the forward chains of other programs' nftables tables.
///
/// This uses netlink directly. To list a rule that iptables wrote, libnftables loads iptables' plugins, and some
/// versions end the process if one is missing.
struct ForeignTables {
    struct Chain {
        var family: UInt8
        var table: String
        var name: String
        var content: ForwardChain
    }

    private typealias Message = (type: Int, flags: Int32, payload: NetlinkPayload)

    private static let forwardHook: UInt64 = 2
    private static let (drop, accept): (UInt32, UInt32) = (0, 1)
    private static let (jump, `return`): (UInt32, UInt32) = (UInt32(bitPattern: -3), UInt32(bitPattern: -5))
    private static let nested: Int = Int(NLA_F_NESTED)

    let socket: NetlinkSocket

    /// Of all families.
    func tableNames() throws(SwarmError) -> [String] {
        try socket.dump(Self.type(NFT_MSG_GETTABLE), .netfilter(family: 0), "list firewall tables").compactMap {
            $0.dropFirst(4).attribute(NFTA_TABLE_NAME.rawValue)?.cString
        }
    }

    func forwardChains(for version: HostFirewall.Family) throws(SwarmError) -> [Chain] {
        var chains: [Chain] = []
        for message in try socket.dump(Self.type(NFT_MSG_GETCHAIN), .netfilter(family: 0), "list firewall chains") {
            let attributes: ArraySlice<UInt8> = message.dropFirst(4)
            let hook: UInt64? = attributes.attribute(NFTA_CHAIN_HOOK.rawValue)?
                .attribute(NFTA_HOOK_HOOKNUM.rawValue)?.bigEndianInteger
            guard let family = message.first, version.tableFamilies.contains(family), hook == Self.forwardHook,
                let table = attributes.attribute(NFTA_CHAIN_TABLE.rawValue)?.cString, table != "swarmd",
                let name = attributes.attribute(NFTA_CHAIN_NAME.rawValue)?.cString
            else { continue }
            let policy: UInt64? = attributes.attribute(NFTA_CHAIN_POLICY.rawValue)?.bigEndianInteger
            let rules: [[UInt8]] = try socket.dump(
                Self.type(NFT_MSG_GETRULE), Self.rule(family, table, name), "list the rules of chain \(name)")
            let content = ForwardChain(hasDropPolicy: policy == UInt64(Self.drop), rules: rules.map(Self.parse))
            chains.append(Chain(family: family, table: table, name: name, content: content))
        }
        return chains
    }

    /// Whether any rule in the chain's table has the text in it, as part of a link's name for example.
    func hasRule(containing text: String, inTableOf chain: Chain) throws(SwarmError) -> Bool {
        var payload: NetlinkPayload = .netfilter(family: chain.family)
        payload.put(Int(NFTA_RULE_TABLE.rawValue), chain.table)
        let rules: [[UInt8]] = try socket.dump(Self.type(NFT_MSG_GETRULE), payload, "list table \(chain.table)") {
            rule in
            rule.indices.contains { rule[$0...].starts(with: text.utf8) }
        }
        return !rules.isEmpty
    }

    /// Deletes rules and, with a prefix, accepts traffic from and to those links. `iptables -S` can read the new rules.
    /// - Throws: `.permissionDenied` if a running program owns the table.
    func change(
        _ chain: Chain, deleting handles: [UInt64], accepting prefix: String?, after position: UInt64?
    ) throws(SwarmError) {
        var messages: [(type: Int, flags: Int32, payload: NetlinkPayload)] = handles.map { handle in
            var payload: NetlinkPayload = Self.rule(chain.family, chain.table, chain.name)
            payload.put(Int(NFTA_RULE_HANDLE.rawValue), handle.bigEndian)
            return (Self.type(NFT_MSG_DELRULE), 0, payload)
        }
        if let prefix {
            for key in [NFT_META_OIFNAME, NFT_META_IIFNAME] {
                var payload: NetlinkPayload = Self.acceptRule(chain, key, prefix)
                if let position { payload.put(Int(NFTA_RULE_POSITION.rawValue), position.bigEndian) }
                let flags: Int32 = NLM_F_CREATE | (position == nil ? 0 : NLM_F_APPEND)
                messages.append((Self.type(NFT_MSG_NEWRULE), flags, payload))
            }
        }
        try commit(messages, "change chain \(chain.name) of table \(chain.table)")
    }

    func userChain(family: UInt8) throws(SwarmError) -> UserChain {
        var chain: UserChain = UserChain(forward: nil, rules: nil)
        for message in try socket.dump(Self.type(NFT_MSG_GETCHAIN), .netfilter(family: family), "list the chains") {
            let attributes: ArraySlice<UInt8> = message.dropFirst(4)
            guard attributes.attribute(NFTA_CHAIN_TABLE.rawValue)?.cString == "filter",
                let name = attributes.attribute(NFTA_CHAIN_NAME.rawValue)?.cString,
                name == "FORWARD" || name == UserChain.name
            else { continue }
            let rules: [ForwardChain.Rule] = try socket.dump(
                Self.type(NFT_MSG_GETRULE), Self.rule(family, "filter", name), "list the rules of chain \(name)"
            ).prefix(name == "FORWARD" ? Int.max : 1).map(Self.parse)
            if name == "FORWARD" {
                let policy: UInt64? = attributes.attribute(NFTA_CHAIN_POLICY.rawValue)?.bigEndianInteger
                chain.forward = ForwardChain(hasDropPolicy: policy == UInt64(Self.drop), rules: rules)
            } else {
                chain.rules = rules
            }
        }
        return chain
    }

    /// Creates what is missing as iptables would. A chain that has come meanwhile keeps its rules and its policy.
    func perform(_ repair: UserChain.Repair, on chain: UserChain, family: UInt8) throws(SwarmError) {
        var messages: [Message] = Self.deletions(repair.delete, family)
        if chain.forward == nil {
            var forward: NetlinkPayload = Self.filter(family, chain: "FORWARD")
            forward.nest(Int(NFTA_CHAIN_HOOK.rawValue) | Self.nested) { hook in
                hook.put(Int(NFTA_HOOK_HOOKNUM.rawValue), UInt32(Self.forwardHook).bigEndian)
                hook.put(Int(NFTA_HOOK_PRIORITY.rawValue), UInt32(0))
            }
            forward.put(Int(NFTA_CHAIN_TYPE.rawValue), "filter")
            messages.append((Self.type(NFT_MSG_NEWTABLE), NLM_F_CREATE, Self.filter(family, chain: nil)))
            messages.append((Self.type(NFT_MSG_NEWCHAIN), NLM_F_CREATE, forward))
        }
        if chain.rules == nil {
            messages.append((Self.type(NFT_MSG_NEWCHAIN), NLM_F_CREATE, Self.filter(family, chain: UserChain.name)))
        }
        if repair.insertsJump {
            var rule: NetlinkPayload = Self.rule(family, "filter", "FORWARD")
            rule.nest(Int(NFTA_RULE_EXPRESSIONS.rawValue) | Self.nested) {
                Self.verdict(Self.jump, to: UserChain.name, &$0)
            }
            messages.append((Self.type(NFT_MSG_NEWRULE), NLM_F_CREATE, rule))
        }
        try commit(messages, "change chain FORWARD of table filter")
    }

    /// Also deletes `FORWARD` and the table, if nothing else is in them.
    func remove(_ chain: UserChain, family: UInt8) throws(SwarmError) {
        func deletion(of name: String?) -> Message {
            // NLM_F_NONREC: only if it is empty.
            (Self.type(name == nil ? NFT_MSG_DELTABLE : NFT_MSG_DELCHAIN), 0x100, Self.filter(family, chain: name))
        }
        try commit(Self.deletions(chain.plainJumps, family) + [deletion(of: UserChain.name)], "delete a chain")
        guard chain.forward?.hasDropPolicy == false else { return }
        try commit([deletion(of: "FORWARD"), deletion(of: nil)], "delete table filter")
    }

    private static func deletions(_ handles: [UInt64], _ family: UInt8) -> [Message] {
        handles.map { handle in
            var payload: NetlinkPayload = rule(family, "filter", "FORWARD")
            payload.put(Int(NFTA_RULE_HANDLE.rawValue), handle.bigEndian)
            return (Self.type(NFT_MSG_DELRULE), 0, payload)
        }
    }

    /// Names the table `filter`, or one of its chains. Both messages have the table in their first attribute.
    private static func filter(_ family: UInt8, chain: String?) -> NetlinkPayload {
        var payload: NetlinkPayload = .netfilter(family: family)
        payload.put(Int(NFTA_CHAIN_TABLE.rawValue), "filter")
        if let chain { payload.put(Int(NFTA_CHAIN_NAME.rawValue), chain) }
        return payload
    }

    private static func type(_ message: nf_tables_msg_types) -> Int {
        Int(NFNL_SUBSYS_NFTABLES) << 8 | Int(message.rawValue)
    }

    private static func rule(_ family: UInt8, _ table: String, _ chain: String) -> NetlinkPayload {
        var payload: NetlinkPayload = .netfilter(family: family)
        payload.put(Int(NFTA_RULE_TABLE.rawValue), table)
        payload.put(Int(NFTA_RULE_CHAIN.rawValue), chain)
        return payload
    }

    private static func parse(_ message: [UInt8]) -> ForwardChain.Rule {
        let attributes: ArraySlice<UInt8> = message.dropFirst(4)
        let handle: UInt64 = attributes.attribute(NFTA_RULE_HANDLE.rawValue)?.bigEndianInteger ?? 0
        // The comment is user data, or a match once the rule has passed through iptables-save and iptables-restore.
        var comment: String? = attributes.attribute(NFTA_RULE_USERDATA.rawValue)?.dropFirst(2).cString
        var (kind, hasCondition): (ForwardChain.RuleKind, Bool) = (.other, false)
        for element in NetlinkAttribute.list(attributes.attribute(NFTA_RULE_EXPRESSIONS.rawValue) ?? []) {
            let data: ArraySlice<UInt8> = element.value.attribute(NFTA_EXPR_DATA.rawValue) ?? []
            switch element.value.attribute(NFTA_EXPR_NAME.rawValue)?.cString {
            case "counter", "log": break
            case "match" where data.attribute(NFTA_MATCH_NAME.rawValue)?.cString == "comment":
                comment = data.attribute(NFTA_MATCH_INFO.rawValue)?.cString
            case "reject": kind = .dropsAll
            case "target" where data.attribute(NFTA_TARGET_NAME.rawValue)?.cString == "REJECT": kind = .dropsAll
            case "immediate":
                let verdict = data.attribute(NFTA_IMMEDIATE_DATA.rawValue)?.attribute(NFTA_DATA_VERDICT.rawValue)
                let code: UInt64? = verdict?.attribute(NFTA_VERDICT_CODE.rawValue)?.bigEndianInteger
                if code == UInt64(drop) { kind = .dropsAll }
                if code == UInt64(Self.return) { kind = .jump(to: "RETURN") }
                if let target = verdict?.attribute(NFTA_VERDICT_CHAIN.rawValue) { kind = .jump(to: target.cString) }
            default: hasCondition = true
            }
        }
        return .init(
            handle: handle, kind: comment == ForwardChain.comment ? .ours : hasCondition ? .other : kind,
            hasComment: comment != nil)
    }

    /// `iifname "PREFIX*" counter accept comment "swarmd"`, or the same with `oifname`.
    private static func acceptRule(_ chain: Chain, _ key: nft_meta_keys, _ prefix: String) -> NetlinkPayload {
        let register: UInt32 = NFT_REG_1.rawValue.bigEndian
        var payload: NetlinkPayload = rule(chain.family, chain.table, chain.name)
        payload.nest(Int(NFTA_RULE_EXPRESSIONS.rawValue) | nested) { list in
            expression("meta", &list) { data in
                data.put(Int(NFTA_META_KEY.rawValue), key.rawValue.bigEndian)
                data.put(Int(NFTA_META_DREG.rawValue), register)
            }
            expression("cmp", &list) { data in
                data.put(Int(NFTA_CMP_SREG.rawValue), register)
                data.put(Int(NFTA_CMP_OP.rawValue), NFT_CMP_EQ.rawValue.bigEndian)
                // Without the final zero, only the prefix is compared.
                data.nest(Int(NFTA_CMP_DATA.rawValue) | nested) {
                    $0.put(Int(NFTA_DATA_VALUE.rawValue), Array(prefix.utf8))
                }
            }
            verdict(accept, to: nil, &list)
        }
        let comment: [UInt8] = Array(ForwardChain.comment.utf8) + [0]
        payload.put(Int(NFTA_RULE_USERDATA.rawValue), [0, UInt8(comment.count)] + comment)
        return payload
    }

    /// Counts the packet, as every rule of iptables does, and decides about it.
    private static func verdict(_ code: UInt32, to chain: String?, _ list: inout NetlinkPayload) {
        expression("counter", &list) { _ in }
        expression("immediate", &list) { data in
            data.put(Int(NFTA_IMMEDIATE_DREG.rawValue), NFT_REG_VERDICT.rawValue.bigEndian)
            data.nest(Int(NFTA_IMMEDIATE_DATA.rawValue) | nested) { value in
                value.nest(Int(NFTA_DATA_VERDICT.rawValue) | nested) {
                    $0.put(Int(NFTA_VERDICT_CODE.rawValue), code.bigEndian)
                    if let chain { $0.put(Int(NFTA_VERDICT_CHAIN.rawValue), chain) }
                }
            }
        }
    }

    private static func expression(_ name: String, _ list: inout NetlinkPayload, _ data: (inout NetlinkPayload) -> Void)
    {
        list.nest(Int(NFTA_LIST_ELEM.rawValue) | nested) { element in
            element.put(Int(NFTA_EXPR_NAME.rawValue), name)
            element.nest(Int(NFTA_EXPR_DATA.rawValue) | nested, data)
        }
    }

    /// Sends one transaction. The kernel handles it during the send and answers only if it fails.
    private func commit(
        _ messages: [(type: Int, flags: Int32, payload: NetlinkPayload)], _ action: String
    ) throws(SwarmError) {
        let frame: NetlinkPayload = .netfilter(family: 0, resource: UInt8(NFNL_SUBSYS_NFTABLES))
        // NFNL_MSG_BATCH_BEGIN and NFNL_MSG_BATCH_END.
        let all: [(type: Int, flags: Int32, payload: NetlinkPayload)] = [(16, 0, frame)] + messages + [(17, 0, frame)]
        var batch: [UInt8] = []
        for (type, flags, payload) in all {
            var header: NetlinkPayload = NetlinkPayload()
            header.append(UInt32(NetlinkMessage.headerLength + payload.bytes.count))
            header.append(UInt16(type))
            header.append(UInt16(NLM_F_REQUEST | flags))
            header.append(UInt64(0))
            batch += header.bytes + payload.bytes
        }
        guard unsafe send(socket.descriptor, batch, batch.count, 0) == batch.count else { throw systemError(action) }
        var buffer: [UInt8] = [UInt8](repeating: 0, count: 256)
        var failure: Int32 = 0
        while unsafe recv(socket.descriptor, &buffer, 256, Int32(MSG_DONTWAIT)) > NetlinkMessage.headerLength {
            if failure == 0 {
                failure = 0 &- Int32(bitPattern: buffer[...].hostInteger(at: NetlinkMessage.headerLength))
            }
        }
        errno = failure
        guard failure == 0 else { throw systemError(action) }
    }
}
