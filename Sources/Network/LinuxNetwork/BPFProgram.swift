import CLinux
import Glibc
import SwarmCore

/// Assembles eBPF instructions (RFC 9669) for a little-endian machine, so that no compiler is needed.
struct BPFProgram {
    /// A call takes its arguments from `r1` to `r5`, overwrites them, and returns in `r0`.
    enum Register: UInt64 { case r0, r1, r2, r3, r4, r5, r6, r7, r8, r9, stack }
    enum Size: UInt64 { case word = 0x00, half = 0x08, byte = 0x10 }
    enum Operation: UInt64 { case add = 0x00, or = 0x40, and = 0x50, left = 0x60, right = 0x70, xor = 0xa0, set = 0xb0 }
    enum Condition: UInt64 { case equal = 0x10, greater = 0x20, notEqual = 0x50 }
    enum Helper: Int32 {
        case storeBytes = 9, loadBytes = 26, checksumDifference = 28, changeProtocol = 31, adjustRoom = 50
    }

    private var code: [UInt64] = []
    private var labels: [String: Int] = [:]
    private var jumps: [(index: Int, label: String)] = []

    private mutating func emit(_ opcode: UInt64, _ target: Register, _ source: Register, _ offset: Int, _ value: Int32)
    {
        let operands: UInt64 =
            UInt64(UInt16(truncatingIfNeeded: offset)) << 16 | UInt64(UInt32(bitPattern: value)) << 32
        code.append(opcode | target.rawValue << 8 | source.rawValue << 12 | operands)
    }

    mutating func compute(_ target: Register, _ operation: Operation, _ value: Int) {
        emit(0x07 | operation.rawValue, target, .r0, 0, Int32(truncatingIfNeeded: value))
    }

    mutating func compute(_ target: Register, _ operation: Operation, _ source: Register) {
        emit(0x0f | operation.rawValue, target, source, 0, 0)
    }

    /// Makes the register point into the stack. Offsets are negative.
    mutating func point(_ target: Register, at offset: Int) {
        compute(target, .set, .stack)
        compute(target, .add, offset)
    }

    /// Reads a number in network byte order from the stack.
    mutating func load(_ target: Register, _ size: Size, at offset: Int) {
        emit(0x61 | size.rawValue, target, .stack, offset, 0)
        swap(target, size)
    }

    /// Writes the register to the stack in network byte order. The register's value is lost.
    mutating func store(_ source: Register, _ size: Size, at offset: Int) {
        swap(source, size)
        emit(0x63 | size.rawValue, .stack, source, offset, 0)
    }

    /// Writes a constant to the stack, through `r0`.
    mutating func store(_ value: Int, _ size: Size, at offset: Int) {
        compute(.r0, .set, value)
        store(.r0, size, at: offset)
    }

    /// Copies within the stack, through `r0`.
    mutating func copy(_ size: Size, from source: Int, to target: Int) {
        emit(0x61 | size.rawValue, .r0, .stack, source, 0)
        emit(0x63 | size.rawValue, .stack, .r0, target, 0)
    }

    /// Converts between the machine's byte order and the network's.
    mutating func swap(_ target: Register, _ size: Size) {
        if size != .byte { emit(0xdc, target, .r0, 0, size == .word ? 32 : 16) }
    }

    /// Compares the register's lower 32 bits.
    mutating func jump(to label: String, if register: Register, _ condition: Condition, _ value: Int) {
        jumps.append((code.count, label))
        emit(0x06 | condition.rawValue, register, .r0, 0, Int32(truncatingIfNeeded: value))
    }

    mutating func label(_ name: String) { labels[name] = code.count }
    mutating func call(_ helper: Helper) { emit(0x85, .r0, .r0, 0, helper.rawValue) }

    mutating func exit(_ result: Int) {
        compute(.r0, .set, result)
        emit(0x95, .r0, .r0, 0, 0)
    }

    /// Loads the program for traffic control. The caller closes the descriptor.
    func loadIntoKernel() throws(SwarmError) -> Int32 {
        var instructions: [UInt64] = code
        for (index, label) in jumps {
            guard let target = labels[label] else { throw SwarmError(.internal, "no eBPF label \(label)") }
            instructions[index] |= UInt64(UInt16(truncatingIfNeeded: target - index - 1)) << 16
        }
        let descriptor: Int32 = unsafe clinux_bpf_load_classifier(instructions, instructions.count)
        guard descriptor >= 0 else { throw systemError("load an eBPF program") }
        return descriptor
    }
}
