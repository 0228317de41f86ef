import LoadBalancer
import Overlay
import SwarmCore

/// The two eBPF programs of ``IPv6Translator``, for the host's end of an uplink.
///
/// Each copies the packet's IP header to the stack, builds the other family's header beside it and swaps them. They
/// handle TCP, UDP and SCTP, whole or in fragments. `r6` is the packet, `r7` the payload's length, `r8` the protocol
/// and `r9` the fragment's offset and flag.
enum TranslatorPrograms {
    /// Names the filters. A changed program needs a new name, so that it replaces the installed one.
    static let name: String = "swarmd-nat64-1"

    /// Where the headers are on the stack. Each has two bytes before it for the Ethernet type.
    private static let (ipv6, ipv4): (Int, Int) = (-48, -80)
    private static let fragment: Int = ipv6 + 40
    private static let (ethernetLength, fragmentProtocol): (Int, Int) = (14, 44)
    private static let (ipv4Type, ipv6Type): (UInt16, UInt16) = (0x0800, 0x86dd)
    private static let prefixWords: [Int] = [
        Int(IPv6Translator.prefix.address.high >> 32), Int(IPv6Translator.prefix.address.high & 0xffff_ffff), 0,
    ]

    /// For packets on their way into the network.
    static var toIPv4: BPFProgram {
        var program: BPFProgram = readingHeader(length: 48, to: ipv6)
        for (index, word) in prefixWords.enumerated() {
            program.load(.r0, .word, at: ipv6 + 24 + 4 * index)
            program.jump(to: "pass", if: .r0, .notEqual, word)
        }
        program.load(.r7, .half, at: ipv6 + 4)
        program.load(.r8, .byte, at: ipv6 + 6)
        // Identification 0, "don't fragment".
        program.store(0x4000, .word, at: ipv4 + 4)
        program.jump(to: "whole", if: .r8, .notEqual, fragmentProtocol)
        program.compute(.r7, .add, -8)
        program.load(.r8, .byte, at: fragment)
        program.copy(.half, from: fragment + 6, to: ipv4 + 4)
        program.load(.r9, .half, at: fragment + 2)
        program.compute(.r0, .set, .r9)
        program.compute(.r0, .and, 1)
        program.compute(.r0, .left, 13)
        program.compute(.r9, .right, 3)
        program.compute(.r9, .or, .r0)
        program.store(.r9, .half, at: ipv4 + 6)
        program.label("whole")
        requireTransport(&program)
        program.compute(.r7, .add, 20)
        program.jump(to: "drop", if: .r7, .greater, 0xffff)
        program.store(.r7, .half, at: ipv4 + 2)
        // The version, the header's length and the traffic class.
        program.load(.r0, .half, at: ipv6)
        program.compute(.r0, .right, 4)
        program.compute(.r0, .and, 0xff)
        program.compute(.r0, .or, 0x4500)
        program.store(.r0, .half, at: ipv4)
        program.copy(.byte, from: ipv6 + 7, to: ipv4 + 8)
        program.store(.r8, .byte, at: ipv4 + 9)
        program.copy(.word, from: ipv6 + 20, to: ipv4 + 12)
        program.copy(.word, from: ipv6 + 36, to: ipv4 + 16)
        setChecksum(&program)
        changeProtocol(to: ipv4Type, &program)
        program.load(.r0, .byte, at: ipv6 + 6)
        program.jump(to: "write", if: .r0, .notEqual, fragmentProtocol)
        adjustRoom(by: -8, &program)
        program.label("write")
        writeHeader(at: ipv4, length: 20, type: ipv4Type, &program)
        return finished(program)
    }

    /// For packets that come out of the network.
    static var toIPv6: BPFProgram {
        var program: BPFProgram = readingHeader(length: 20, to: ipv4)
        program.load(.r0, .half, at: ipv4 + 16)
        program.jump(to: "pass", if: .r0, .notEqual, Int(IPv6Translator.clients.network.value >> 16))
        // Version 4, without options.
        program.load(.r0, .byte, at: ipv4)
        program.jump(to: "drop", if: .r0, .notEqual, 0x45)
        program.load(.r8, .byte, at: ipv4 + 9)
        requireTransport(&program)
        program.load(.r0, .byte, at: ipv4 + 1)
        program.compute(.r0, .left, 20)
        program.compute(.r0, .or, 6 << 28)
        program.store(.r0, .word, at: ipv6)
        program.copy(.byte, from: ipv4 + 8, to: ipv6 + 7)
        for (source, target) in [(ipv4 + 12, ipv6 + 8), (ipv4 + 16, ipv6 + 24)] {
            for (index, word) in prefixWords.enumerated() { program.store(word, .word, at: target + 4 * index) }
            program.copy(.word, from: source, to: target + 12)
        }
        changeProtocol(to: ipv6Type, &program)
        program.load(.r7, .half, at: ipv4 + 2)
        program.compute(.r7, .add, -20)
        program.load(.r9, .half, at: ipv4 + 6)
        program.compute(.r9, .and, 0x3fff)
        program.jump(to: "fragment", if: .r9, .notEqual, 0)
        program.store(.r7, .half, at: ipv6 + 4)
        program.store(.r8, .byte, at: ipv6 + 6)
        writeHeader(at: ipv6, length: 40, type: ipv6Type, &program)

        program.label("fragment")
        program.compute(.r7, .add, 8)
        program.store(.r7, .half, at: ipv6 + 4)
        program.store(fragmentProtocol, .byte, at: ipv6 + 6)
        program.compute(.r8, .left, 8)
        program.store(.r8, .half, at: fragment)
        program.compute(.r0, .set, .r9)
        program.compute(.r0, .right, 13)
        program.compute(.r9, .left, 3)
        program.compute(.r9, .or, .r0)
        program.store(.r9, .half, at: fragment + 2)
        program.store(0, .half, at: fragment + 4)
        program.copy(.half, from: ipv4 + 4, to: fragment + 6)
        adjustRoom(by: 8, &program)
        writeHeader(at: ipv6, length: 48, type: ipv6Type, &program)
        return finished(program)
    }

    private static func readingHeader(length: Int, to offset: Int) -> BPFProgram {
        var program: BPFProgram = BPFProgram()
        program.compute(.r6, .set, .r1)
        program.compute(.r2, .set, ethernetLength)
        program.point(.r3, at: offset)
        program.compute(.r4, .set, length)
        program.call(.loadBytes)
        program.jump(to: "pass", if: .r0, .notEqual, 0)
        return program
    }

    private static func requireTransport(_ program: inout BPFProgram) {
        for transport in [TransportProtocol.tcp, .udp] {
            program.jump(to: "transport", if: .r8, .equal, Int(transport.number))
        }
        program.jump(to: "drop", if: .r8, .notEqual, Int(TransportProtocol.sctp.number))
        program.label("transport")
    }

    private static func setChecksum(_ program: inout BPFProgram) {
        program.store(0, .half, at: ipv4 + 10)
        for register in [BPFProgram.Register.r1, .r2, .r5] { program.compute(register, .set, 0) }
        program.point(.r3, at: ipv4)
        program.compute(.r4, .set, 20)
        program.call(.checksumDifference)
        for _ in 0..<2 {
            program.compute(.r1, .set, .r0)
            program.compute(.r1, .right, 16)
            program.compute(.r0, .and, 0xffff)
            program.compute(.r0, .add, .r1)
        }
        program.compute(.r0, .xor, 0xffff)
        // The sum is in network byte order already.
        program.swap(.r0, .half)
        program.store(.r0, .half, at: ipv4 + 10)
    }

    private static func changeProtocol(to type: UInt16, _ program: inout BPFProgram) {
        program.compute(.r2, .set, Int(type.bigEndian))
        program.compute(.r3, .set, 0)
        call(.changeProtocol, &program)
    }

    /// Adds or removes bytes behind the IP header.
    private static func adjustRoom(by count: Int, _ program: inout BPFProgram) {
        program.compute(.r2, .set, count)
        for register in [BPFProgram.Register.r3, .r4] { program.compute(register, .set, 0) }
        call(.adjustRoom, &program)
    }

    /// Writes the Ethernet type and the new header, and ends the program.
    private static func writeHeader(at offset: Int, length: Int, type: UInt16, _ program: inout BPFProgram) {
        program.store(Int(type), .half, at: offset - 2)
        program.compute(.r2, .set, ethernetLength - 2)
        program.point(.r3, at: offset - 2)
        program.compute(.r4, .set, length + 2)
        program.compute(.r5, .set, 0)
        call(.storeBytes, &program)
        program.exit(Verdict.next)
    }

    /// Calls a helper on the packet, and drops the packet if that fails.
    private static func call(_ helper: BPFProgram.Helper, _ program: inout BPFProgram) {
        program.compute(.r1, .set, .r6)
        program.call(helper)
        program.jump(to: "drop", if: .r0, .notEqual, 0)
    }

    private static func finished(_ body: BPFProgram) -> BPFProgram {
        var program: BPFProgram = body
        program.label("pass")
        program.exit(Verdict.next)
        program.label("drop")
        program.exit(Verdict.drop)
        return program
    }

    private enum Verdict {
        /// `TC_ACT_UNSPEC` leaves the packet to other filters, and `TC_ACT_SHOT` drops it.
        static let (next, drop): (Int, Int) = (-1, 2)
    }
}
