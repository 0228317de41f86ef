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

    private typealias Message = (type: Int, flags: Int32, payload: NetlinkRequest)

    private static let forwardHook: UInt64 = 2
    private static let (drop, accept): (UInt32, UInt32) = (0, 1)
    private static let (jump, `return`): (UInt32, UInt32) = (UInt32(bitPattern: -3), UInt32(bitPattern: -5))

    let socket: NetlinkSocket

    /// Of all families.
    func tableNames() throws(SwarmError) -> [String] {
        try socket.dump(Self.type(NFT_MSG_GETTABLE), .netfilter(family: 0), "list firewall tables") {
            $0.attributes(after: nfgenmsg.self).attribute(NFTA_TABLE_NAME.rawValue)?.cString
        }
    }

    func forwardChains(for version: HostFirewall.Family) throws(SwarmError) -> [Chain] {
        try chains(family: 0).filter { chain, hook in
            version.tableFamilies.contains(chain.family) && hook == Self.forwardHook && chain.table != "swarmd"
        }.map { found throws(SwarmError) in try withRules(found.chain) }
    }

    /// Their rules are left out.
    private func chains(family: UInt8) throws(SwarmError) -> [(chain: Chain, hook: UInt64?)] {
        try socket.dump(Self.type(NFT_MSG_GETCHAIN), .netfilter(family: family), "list firewall chains") { message in
            let attributes = message.attributes(after: nfgenmsg.self)
            guard let family = message.first, let table = attributes.attribute(NFTA_CHAIN_TABLE.rawValue)?.cString,
                let name = attributes.attribute(NFTA_CHAIN_NAME.rawValue)?.cString
            else { return nil }
            let hook = attributes.attribute(NFTA_CHAIN_HOOK.rawValue)?.attribute(NFTA_HOOK_HOOKNUM.rawValue)
            let policy: UInt64? = attributes.attribute(NFTA_CHAIN_POLICY.rawValue)?.bigEndianInteger
            let content = ForwardChain(hasDropPolicy: policy == UInt64(Self.drop), rules: [])
            return (Chain(family: family, table: table, name: name, content: content), hook?.bigEndianInteger)
        }
    }

    private func withRules(_ chain: Chain, atMost limit: Int = .max) throws(SwarmError) -> Chain {
        let request = Self.rule(chain.family, chain.table, chain.name)
        let rules = try socket.dump(Self.type(NFT_MSG_GETRULE), request, "list the rules of chain \(chain.name)") { $0 }
        var chain = chain
        chain.content.rules = rules.prefix(limit).map(Self.parse)
        return chain
    }

    /// Whether any rule in the chain's table has the text in it, as part of a link's name for example.
    func hasRule(containing text: String, inTableOf chain: Chain) throws(SwarmError) -> Bool {
        let rules = Self.rule(chain.family, chain.table, nil)
        return try socket.dump(Self.type(NFT_MSG_GETRULE), rules, "list table \(chain.table)") { rule in
            rule.indices.contains { rule[$0...].starts(with: text.utf8) }
        }.contains(true)
    }

    /// Deletes rules and, with a prefix, accepts traffic from and to those links. `iptables -S` can read the new rules.
    /// - Throws: `.permissionDenied` if a running program owns the table.
    func change(
        _ chain: Chain, deleting handles: [UInt64], accepting prefix: String?, after position: UInt64?
    ) throws(SwarmError) {
        var messages = Self.deletions(handles, chain.family, chain.table, chain.name)
        if let prefix {
            for key in [NFT_META_OIFNAME, NFT_META_IIFNAME] {
                let payload = Self.acceptRule(chain, key, prefix).put(NFTA_RULE_POSITION.rawValue, position?.bigEndian)
                let flags: Int32 = NLM_F_CREATE | (position == nil ? 0 : NLM_F_APPEND)
                messages.append((Self.type(NFT_MSG_NEWRULE), flags, payload))
            }
        }
        try commit(messages, "change chain \(chain.name) of table \(chain.table)")
    }

    func userChain(family: UInt8) throws(SwarmError) -> UserChain {
        var found = UserChain(forward: nil, rules: nil)
        for (chain, _) in try chains(family: family) where chain.table == "filter" {
            if chain.name == "FORWARD" { found.forward = try withRules(chain).content }
            if chain.name == UserChain.name { found.rules = try withRules(chain, atMost: 1).content.rules }
        }
        return found
    }

    /// Creates what is missing as iptables would. A chain that has come meanwhile keeps its rules and its policy.
    func perform(_ repair: UserChain.Repair, on chain: UserChain, family: UInt8) throws(SwarmError) {
        var messages: [Message] = Self.deletions(repair.delete, family)
        if chain.forward == nil {
            let forward = Self.filter(family, chain: "FORWARD").nest(NFTA_CHAIN_HOOK.rawValue) { hook in
                hook.put(NFTA_HOOK_HOOKNUM.rawValue, UInt32(Self.forwardHook).bigEndian)
                hook.put(NFTA_HOOK_PRIORITY.rawValue, UInt32(0))
            }
            forward.put(NFTA_CHAIN_TYPE.rawValue, "filter")
            messages.append((Self.type(NFT_MSG_NEWTABLE), NLM_F_CREATE, Self.filter(family, chain: nil)))
            messages.append((Self.type(NFT_MSG_NEWCHAIN), NLM_F_CREATE, forward))
        }
        if chain.rules == nil {
            messages.append((Self.type(NFT_MSG_NEWCHAIN), NLM_F_CREATE, Self.filter(family, chain: UserChain.name)))
        }
        if repair.insertsJump {
            let rule = Self.rule(family, "filter", "FORWARD").nest(NFTA_RULE_EXPRESSIONS.rawValue) {
                Self.verdict(Self.jump, to: UserChain.name, $0)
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

    private static func deletions(
        _ handles: [UInt64], _ family: UInt8, _ table: String = "filter", _ chain: String = "FORWARD"
    ) -> [Message] {
        handles.map {
            (type(NFT_MSG_DELRULE), 0, rule(family, table, chain).put(NFTA_RULE_HANDLE.rawValue, $0.bigEndian))
        }
    }

    /// Names the table `filter`, or one of its chains. Both messages have the table in their first attribute.
    private static func filter(_ family: UInt8, chain: String?) -> NetlinkRequest {
        .netfilter(family: family).put(NFTA_CHAIN_TABLE.rawValue, "filter").put(NFTA_CHAIN_NAME.rawValue, chain)
    }

    private static func type(_ message: nf_tables_msg_types) -> Int {
        Int(NFNL_SUBSYS_NFTABLES) << 8 | Int(message.rawValue)
    }

    private static func rule(_ family: UInt8, _ table: String, _ chain: String?) -> NetlinkRequest {
        .netfilter(family: family).put(NFTA_RULE_TABLE.rawValue, table).put(NFTA_RULE_CHAIN.rawValue, chain)
    }

    private static func parse(_ message: NetlinkBytes) -> ForwardChain.Rule {
        let attributes = message.attributes(after: nfgenmsg.self)
        let handle: UInt64 = attributes.attribute(NFTA_RULE_HANDLE.rawValue)?.bigEndianInteger ?? 0
        // The comment is user data, or a match once the rule has passed through iptables-save and iptables-restore.
        var comment: String? = attributes.attribute(NFTA_RULE_USERDATA.rawValue)?.dropFirst(2).cString
        var (kind, hasCondition): (ForwardChain.RuleKind, Bool) = (.other, false)
        for element in (attributes.attribute(NFTA_RULE_EXPRESSIONS.rawValue) ?? []).attributeValues {
            let data: ArraySlice<UInt8> = element.attribute(NFTA_EXPR_DATA.rawValue) ?? []
            switch element.attribute(NFTA_EXPR_NAME.rawValue)?.cString {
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
    private static func acceptRule(_ chain: Chain, _ key: nft_meta_keys, _ prefix: String) -> NetlinkRequest {
        let register: UInt32 = NFT_REG_1.rawValue.bigEndian
        let payload = rule(chain.family, chain.table, chain.name).nest(NFTA_RULE_EXPRESSIONS.rawValue) { list in
            expression("meta", list) {
                $0.put(NFTA_META_KEY.rawValue, key.rawValue.bigEndian).put(NFTA_META_DREG.rawValue, register)
            }
            expression("cmp", list) { data in
                data.put(NFTA_CMP_SREG.rawValue, register).put(NFTA_CMP_OP.rawValue, NFT_CMP_EQ.rawValue.bigEndian)
                // Without the final zero, only the prefix is compared.
                data.nest(NFTA_CMP_DATA.rawValue) { $0.put(NFTA_DATA_VALUE.rawValue, Array(prefix.utf8)) }
            }
            verdict(accept, to: nil, list)
        }
        let comment: [UInt8] = Array(ForwardChain.comment.utf8) + [0]
        return payload.put(NFTA_RULE_USERDATA.rawValue, [0, UInt8(comment.count)] + comment)
    }

    /// Counts the packet, as every rule of iptables does, and decides about it.
    private static func verdict(_ code: UInt32, to chain: String?, _ list: NetlinkRequest) {
        expression("counter", list) { _ in }
        expression("immediate", list) { data in
            data.put(NFTA_IMMEDIATE_DREG.rawValue, NFT_REG_VERDICT.rawValue.bigEndian)
            data.nest(NFTA_IMMEDIATE_DATA.rawValue) { value in
                value.nest(NFTA_DATA_VERDICT.rawValue) {
                    $0.put(NFTA_VERDICT_CODE.rawValue, code.bigEndian).put(NFTA_VERDICT_CHAIN.rawValue, chain)
                }
            }
        }
    }

    private static func expression(_ name: String, _ list: NetlinkRequest, _ data: (NetlinkRequest) -> Void) {
        list.nest(NFTA_LIST_ELEM.rawValue) { $0.put(NFTA_EXPR_NAME.rawValue, name).nest(NFTA_EXPR_DATA.rawValue, data) }
    }

    /// Sends one transaction. The kernel handles it during the send and answers only if it fails.
    ///
    /// libnl does not read the answer, because its error codes lose the kernel's number.
    private func commit(_ messages: [Message], _ action: String) throws(SwarmError) {
        let frame = NetlinkRequest.netfilter(family: 0, resource: UInt16(NFNL_SUBSYS_NFTABLES))
        let all: [Message] = [(Int(NFNL_MSG_BATCH_BEGIN), 0, frame)] + messages + [(Int(NFNL_MSG_BATCH_END), 0, frame)]
        var batch: [UInt8] = []
        for (type, flags, payload) in all {
            unsafe try payload.withMessage(type, flags: flags) { message in
                guard let header = unsafe nlmsg_hdr(message) else { return }
                unsafe batch += UnsafeRawBufferPointer(start: header, count: Int(header.pointee.nlmsg_len))
            }
        }
        guard unsafe send(socket.descriptor, batch, batch.count, 0) == batch.count else { throw systemError(action) }
        var buffer: [UInt8] = [UInt8](repeating: 0, count: 256)
        var failure: Int32 = 0
        while unsafe recv(socket.descriptor, &buffer, 256, Int32(MSG_DONTWAIT)) > MemoryLayout<nlmsghdr>.size {
            let answer = buffer.dropFirst(MemoryLayout<nlmsghdr>.size).load(nlmsgerr.self)
            if failure == 0, let answer { failure = 0 &- answer.error }
        }
        errno = failure
        guard failure == 0 else { throw systemError(action) }
    }
}
