import CNetlink
import Glibc
import SwarmCore

/// Attaches ``TranslatorPrograms`` to a link as traffic control filters. The link keeps them when swarmd ends.
struct TranslatorFilters {
    /// `TC_H_CLSACT`, and its two hooks with the protocol that each one translates.
    private static let queue: UInt32 = 0xffff_fff1
    private static let ingress: Hook = Hook(parent: 0xffff_fff2, ethernetType: 0x0800)
    private static let egress: Hook = Hook(parent: 0xffff_fff3, ethernetType: 0x86dd)
    private static let priority: UInt32 = 64

    private struct Hook {
        var parent: UInt32
        var ethernetType: UInt16
    }

    let socket: NetlinkSocket
    let index: Int32

    func install() throws(SwarmError) {
        let queue = header(handle: 0xffff_0000, parent: Self.queue, info: 0).put(TCA_KIND, "clsact")
        try socket.request(
            RTM_NEWQDISC, flags: NLM_F_CREATE | NLM_F_EXCL, queue, "add a clsact qdisc", ignoring: [NLE_EXIST])
        for (hook, program) in [(Self.ingress, TranslatorPrograms.toIPv6), (Self.egress, TranslatorPrograms.toIPv4)] {
            let descriptor: Int32 = try program.loadIntoKernel()
            defer { close(descriptor) }
            let filter = header(
                handle: 1, parent: hook.parent, info: Self.priority << 16 | UInt32(hook.ethernetType.bigEndian))
            filter.put(TCA_KIND, "bpf").nest(TCA_OPTIONS) { options in
                options.put(TCA_BPF_FD, descriptor).put(TCA_BPF_NAME, TranslatorPrograms.name)
                // Direct action: the program's result is the verdict.
                options.put(TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT)
            }
            try socket.request(RTM_NEWTFILTER, flags: NLM_F_CREATE | NLM_F_REPLACE, filter, "attach an eBPF filter")
        }
    }

    func areInstalled() throws(SwarmError) -> Bool {
        for hook in [Self.ingress, Self.egress] {
            let request = header(handle: 0, parent: hook.parent, info: 0)
            let names = try socket.dump(RTM_GETTFILTER, request, "list traffic control filters") {
                $0.attributes(after: tcmsg.self).attribute(TCA_OPTIONS)?.attribute(TCA_BPF_NAME)?.cString
            }
            guard names.contains(TranslatorPrograms.name) else { return false }
        }
        return true
    }

    private func header(handle: UInt32, parent: UInt32, info: UInt32) -> NetlinkRequest {
        NetlinkRequest(
            tcmsg(
                tcm_family: 0, tcm__pad1: 0, tcm__pad2: 0, tcm_ifindex: index, tcm_handle: handle, tcm_parent: parent,
                tcm_info: info))
    }
}
