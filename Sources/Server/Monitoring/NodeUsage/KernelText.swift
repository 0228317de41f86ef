import Glibc

/// The content of a small file under /proc or /sys, as bytes: a scrape reads thousands of them.
struct KernelText {
    private static let maximumSize = 4 << 20
    private static let newline = UInt8(ascii: "\n")

    /// Begins with a newline, so that every line follows one.
    private let bytes: [UInt8]

    /// Nil if the file cannot be read, as after its container has exited.
    init?(path: String) {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var bytes = [Self.newline]
        let isComplete = unsafe withUnsafeTemporaryAllocation(byteCount: 1024, alignment: 1) { buffer in
            while bytes.count < Self.maximumSize {
                let count = unsafe read(descriptor, buffer.baseAddress, buffer.count)
                guard count > 0 else { return count == 0 }
                unsafe bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            }
            return false
        }
        guard isComplete else { return nil }
        self.bytes = bytes
    }

    /// The number with which the file begins; nil for `max` and for `-1`.
    var number: UInt64? { Self.number(bytes[1...]) }

    /// The number after `key` in the first line that begins with it. The key includes its separator: `"rss "`.
    subscript(key: StaticString) -> UInt64? { rest(ofLine: key).flatMap(Self.number) }

    /// What follows `key` in a line that begins with it.
    func rest(ofLine key: StaticString, skipping skipped: Int = 0) -> ArraySlice<UInt8>? {
        var (start, skipped) = (1, skipped)
        let length = key.utf8CodeUnitCount
        while start + length <= bytes.count {
            let (end, isMatch) = unsafe bytes.withUnsafeBytes { buffer -> (Int, Bool) in
                guard let base = buffer.baseAddress else { return (buffer.count, false) }
                let found = unsafe memchr(base + start, Int32(Self.newline), buffer.count - start)
                let end = unsafe found.map { unsafe UnsafeRawPointer($0) - base } ?? buffer.count
                return unsafe (end, memcmp(base + start, key.utf8Start, length) == 0)
            }
            if isMatch {
                if skipped == 0 { return bytes[(start + length)..<end] }
                skipped -= 1
            }
            start = end + 1
        }
        return nil
    }

    var lines: [ArraySlice<UInt8>] { bytes.split(separator: Self.newline) }

    static func words(_ line: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] { line.split(separator: UInt8(ascii: " ")) }
    static func string(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    /// The digits after any spaces; nil if there are none.
    static func number(_ text: ArraySlice<UInt8>) -> UInt64? {
        var value: UInt64?
        for byte in text {
            let digit = byte &- UInt8(ascii: "0")
            if digit < 10 {
                value = (value ?? 0) &* 10 &+ UInt64(digit)
            } else if value != nil || byte != UInt8(ascii: " ") {
                break
            }
        }
        return value
    }

    /// Every run of digits.
    static func numbers(_ text: ArraySlice<UInt8>) -> [UInt64] {
        var numbers: [UInt64] = []
        numbers.reserveCapacity(16)
        var value: UInt64?
        for byte in text {
            let digit = byte &- UInt8(ascii: "0")
            if digit < 10 {
                value = (value ?? 0) &* 10 &+ UInt64(digit)
            } else if let finished = value.take() {
                numbers.append(finished)
            }
        }
        if let value { numbers.append(value) }
        return numbers
    }

    /// The unit of the CPU times in /proc and in `cpuacct.stat`.
    static let nanosecondsPerTick = 1_000_000_000 / UInt64(max(1, sysconf(Int32(_SC_CLK_TCK))))
}
