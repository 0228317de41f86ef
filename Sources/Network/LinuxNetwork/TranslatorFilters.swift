import CNetlink
import Glibc
import SwarmCore

/// Attaches ``TranslatorPrograms`` to a link as traffic control filters. The link keeps them when swarmd ends.
struct TranslatorFilters {
    /// `TC_H_CLSACT`, and its two hooks with the protocol that each one translates.
    private static let queue: UInt32 = 0xffff_fff1
    private static let ingress: Hook = Hook(parent: 0xffff_fff2, ethernetType: 0x0800)
    private static let egress: Hook = Hook(parent: 0xffff_fff3, ethernetType: 0x86dd)
    /// `TCA_BPF_FD`, `TCA_BPF_NAME` and `TCA_BPF_FLAGS`.
    private static let (descriptorKey, nameKey, flagsKey): (Int, Int, Int) = (6, 7, 8)
    private static let priority: UInt32 = 64

    private struct Hook {
        var parent: UInt32
        var ethernetType: UInt16
    }

    let socket: NetlinkSocket
    let index: Int32

    func install() throws(SwarmError) {
        var queue: NetlinkPayload = header(handle: 0xffff_0000, parent: Self.queue, info: 0)
        queue.put(TCA_KIND, "clsact")
        try socket.request(
            RTM_NEWQDISC, flags: NLM_F_CREATE | NLM_F_EXCL, queue, "add a clsact qdisc", ignoring: [NLE_EXIST])
        for (hook, program) in [(Self.ingress, TranslatorPrograms.toIPv6), (Self.egress, TranslatorPrograms.toIPv4)] {
            let descriptor: Int32 = try program.loadIntoKernel()
            defer { close(descriptor) }
            var filter: NetlinkPayload = header(
                handle: 1, parent: hook.parent, info: Self.priority << 16 | UInt32(hook.ethernetType.bigEndian))
            filter.put(TCA_KIND, "bpf")
            filter.nest(TCA_OPTIONS) { options in
                options.put(Self.descriptorKey, UInt32(descriptor))
                options.put(Self.nameKey, TranslatorPrograms.name)
                // Direct action: the program's result is the verdict.
                options.put(Self.flagsKey, UInt32(1))
            }
            try socket.request(RTM_NEWTFILTER, flags: NLM_F_CREATE | NLM_F_REPLACE, filter, "attach an eBPF filter")
        }
    }

    func areInstalled() throws(SwarmError) -> Bool {
        for hook in [Self.ingress, Self.egress] {
            let request: NetlinkPayload = header(handle: 0, parent: hook.parent, info: 0)
            let own: [[UInt8]] = try socket.dump(RTM_GETTFILTER, request, "list traffic control filters") { message in
                message.dropFirst(20).attribute(TCA_OPTIONS)?.attribute(Self.nameKey)?.cString
                    == TranslatorPrograms.name
            }
            if own.isEmpty { return false }
        }
        return true
    }

    /// `struct tcmsg`.
    private func header(handle: UInt32, parent: UInt32, info: UInt32) -> NetlinkPayload {
        var payload: NetlinkPayload = NetlinkPayload()
        for word in [0, UInt32(index), handle, parent, info] { payload.append(word) }
        return payload
    }
}
