import CNetlink

/// The body of a netlink message, or the value of an attribute. libnl finds the attributes in it.
typealias NetlinkBytes = ArraySlice<UInt8>

extension NetlinkBytes {
    /// The value of the first attribute of that type.
    func attribute(_ type: some BinaryInteger) -> NetlinkBytes? {
        unsafe value { unsafe UnsafePointer(nla_find($0, $1, Int32(type))) }
    }

    /// The values of all attributes, up to the first that is cut off.
    var attributeValues: some Sequence<NetlinkBytes> {
        sequence(state: self) { rest in
            guard let value = unsafe rest.value(of: { unsafe nla_ok($0, $1) == 0 ? nil : $0 }) else { return nil }
            rest = rest.dropFirst(Int(nla_total_size(Int32(value.count))))
            return value
        }
    }

    /// The attributes that follow a structure of the kernel.
    func attributes<Header>(after _: Header.Type) -> NetlinkBytes { dropFirst(MemoryLayout<Header>.size) }

    /// The number or structure at the start, or nil if there are too few bytes.
    func load<Value: BitwiseCopyable>(_: Value.Type = Value.self) -> Value? {
        count < MemoryLayout<Value>.size ? nil : unsafe withUnsafeBytes { unsafe $0.loadUnaligned(as: Value.self) }
    }

    /// A little-endian number. Bytes beyond the end count as zero.
    func hostInteger(at offset: Int, length: Int = 4) -> UInt32 {
        dropFirst(offset).prefix(length).reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }

    var bigEndianInteger: UInt64 { reduce(0) { $0 << 8 | UInt64($1) } }
    var cString: String { String(decoding: prefix { $0 != 0 }, as: UTF8.self) }

    private func value(of search: (UnsafePointer<nlattr>, Int32) -> UnsafePointer<nlattr>?) -> NetlinkBytes? {
        unsafe withUnsafeBytes { bytes in
            guard let start = bytes.baseAddress,
                let found = unsafe search(start.assumingMemoryBound(to: nlattr.self), Int32(bytes.count))
            else { return nil }
            return unsafe dropFirst(UnsafeRawPointer(nla_data(found)) - start).prefix(Int(nla_len(found)))
        }
    }
}

extension [UInt8] {
    /// The memory of a number or a structure.
    init(bytesOf value: some Any) { self = unsafe Swift.withUnsafeBytes(of: value) { unsafe Array($0) } }
}
