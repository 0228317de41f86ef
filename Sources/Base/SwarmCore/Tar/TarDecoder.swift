/// Reads a tar archive (pax, ustar or GNU) as it arrives. Names are returned unchecked: see `TarEntry.confined`.
///
/// Extended attributes are skipped.
package struct TarDecoder: Sendable {
    package enum Event: Sendable, Equatable {
        case entry(TarEntry)
        /// Content of the last entry.
        case data([UInt8])
        /// The name of an entry whose kind is not supported, such as a device or a pipe.
        case skipped(String)
    }

    /// The largest pax header or GNU long name.
    static let extensionBytesMax: Int64 = 1 << 20
    /// The pax keys that are kept. Others are dropped, so that a run of pax headers cannot fill the memory.
    private static let paxKeys: Set<String> = ["path", "linkpath", "size", "uid", "gid", "mtime"]

    private enum State: Equatable {
        case header
        case data(rest: Int64, padding: Int64)
        case extended(type: UInt8, size: Int)
        case skipping(rest: Int64)
        case ended
    }

    private let headersMax: Int
    private let entryBytesMax: Int64
    private var state = State.header
    private var input: ArraySlice<UInt8> = []
    /// Values from extended headers that replace those of the next entry's header.
    private var overrides: [String: String] = [:]
    /// Includes extended headers.
    package private(set) var headerCount = 0

    package init(headersMax: Int = .max, entryBytesMax: Int64 = 1 << 62) {
        (self.headersMax, self.entryBytesMax) = (headersMax, entryBytesMax)
    }

    /// Whether the archive may end here. Meaningful once `next()` has returned nil.
    package var isWhole: Bool { state == .ended || state == .header && input.isEmpty }

    /// Whether the end marker was read. Later input is dropped.
    package var hasEnded: Bool { state == .ended }

    package mutating func push(_ bytes: [UInt8]) {
        guard !hasEnded else { return }
        if input.isEmpty { input = bytes[...] } else { input += bytes }
    }

    /// Pushes the bytes and returns all events that they complete.
    package mutating func receive(_ bytes: [UInt8]) throws(SwarmError) -> [Event] {
        push(bytes)
        var events: [Event] = []
        while let event = try next() { events.append(event) }
        return events
    }

    /// The next event, or nil if more input is needed or the archive has ended.
    package mutating func next() throws(SwarmError) -> Event? {
        while true {
            switch state {
            case .ended:
                input = []
                return nil
            case .header:
                guard input.count >= TarBlock.size else { return nil }
                if let event = try begin(TarBlock(bytes: Array(take(Int64(TarBlock.size))))) { return event }
            case .data(0, let padding): state = .skipping(rest: padding)
            case .data(let rest, let padding):
                guard !input.isEmpty else { return nil }
                let bytes = take(rest)
                state = .data(rest: rest - Int64(bytes.count), padding: padding)
                return .data(Array(bytes))
            case .extended(let type, let size):
                guard input.count >= size else { return nil }
                readExtended(type, take(Int64(size)))
                state = .skipping(rest: TarEncoder.paddingBytes(after: Int64(size)))
            case .skipping(0): state = .header
            case .skipping(let rest):
                guard !input.isEmpty else { return nil }
                state = .skipping(rest: rest - Int64(take(rest).count))
            }
        }
    }

    private mutating func take(_ countMax: Int64) -> ArraySlice<UInt8> {
        let bytes = input.prefix(Int(clamping: countMax))
        input = input.dropFirst(bytes.count)
        return bytes
    }

    private mutating func begin(_ block: TarBlock) throws(SwarmError) -> Event? {
        guard block.bytes.contains(where: { $0 != 0 }) else {
            state = .ended
            return nil
        }
        guard try block.number(.checksum) == block.expectedChecksum else { throw TarBlock.invalid }
        headerCount += 1
        guard headerCount <= headersMax else {
            throw SwarmError(.invalidArgument, "the archive has more than \(headersMax) entries")
        }
        guard "xgLK".utf8.contains(block.type) else { return try beginEntry(block) }
        let size = try block.number(.size)
        guard (0...Self.extensionBytesMax).contains(size) else {
            throw SwarmError(.invalidArgument, "the archive has an extended header of \(size) bytes")
        }
        state = .extended(type: block.type, size: Int(size))
        return nil
    }

    private mutating func beginEntry(_ block: TarBlock) throws(SwarmError) -> Event {
        let overrides = exchange(&overrides, with: [:])
        func number(_ key: String, _ field: TarBlock.Field) throws(SwarmError) -> Int64 {
            // A time may have a fraction.
            if let text = overrides[key], let value = Int64(text.prefix { $0 != "." }) { return value }
            return try block.number(field)
        }
        let size = try number("size", .size)
        guard (0...entryBytesMax).contains(size) else {
            throw SwarmError(.invalidArgument, "the archive has an entry of \(size) bytes")
        }
        let padding = TarEncoder.paddingBytes(after: size)
        let prefix = block.text(.magic) == "ustar" ? block.text(.prefix) : ""
        var name = overrides["path"] ?? (prefix.isEmpty ? "" : prefix + "/") + block.text(.name)
        while name.hasSuffix("/") && name != "/" { name.removeLast() }
        // Before POSIX a plain file had no type, and type 7 is a contiguous one.
        let kind = block.type == 0 || block.type == UInt8(ascii: "7") ? .file : TarEntry.Kind(rawValue: block.type)
        state = kind == .file ? .data(rest: size, padding: padding) : .skipping(rest: size + padding)
        guard let kind else { return .skipped(name) }
        let mode = UInt32(truncatingIfNeeded: try block.number(.mode))
        var entry = TarEntry(name: name, kind: kind, mode: mode, sizeBytes: kind == .file ? size : 0)
        (entry.uid, entry.gid) = (try number("uid", .uid), try number("gid", .gid))
        entry.modified = try number("mtime", .modified)
        entry.target = overrides["linkpath"] ?? block.text(.target)
        return .entry(entry)
    }

    private mutating func readExtended(_ type: UInt8, _ bytes: ArraySlice<UInt8>) {
        func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
        switch type {
        case UInt8(ascii: "L"): overrides["path"] = text(bytes.prefix { $0 != 0 })
        case UInt8(ascii: "K"): overrides["linkpath"] = text(bytes.prefix { $0 != 0 })
        case UInt8(ascii: "x"):
            // Each record is `LENGTH KEY=VALUE\n`. A malformed one ends the header.
            var rest = bytes
            while let space = rest.firstIndex(of: 0x20), let length = Int(text(rest[..<space])),
                length > space - rest.startIndex + 1, length <= rest.count
            {
                let record = rest[(space + 1)..<(rest.startIndex + length - 1)]
                rest = rest.dropFirst(length)
                guard let sign = record.firstIndex(of: UInt8(ascii: "=")) else { return }
                let (key, value) = (text(record[..<sign]), record[(sign + 1)...])
                if Self.paxKeys.contains(key) { overrides[key] = value.isEmpty ? nil : text(value) }
            }
        default: break
        }
    }
}
