import SwarmCore

/// Numbers and names as explanations print them.
enum Wording {
    static func count(_ number: some BinaryInteger, _ noun: String) -> String {
        "\(number) \(noun)\(number == 1 ? "" : "s")"
    }

    /// The first five, and how many more there are.
    static func list(_ items: [String]) -> String {
        items.prefix(5).joined(separator: ", ") + (items.count > 5 ? " and \(items.count - 5) more" : "")
    }

    /// The two largest units: `40s`, `3m5s`, `2h`, `4d1h`. A negative duration, from clocks that differ, is `0s`.
    static func duration(_ duration: Duration) -> String {
        let milliseconds = max(duration.wholeNanoseconds, 0) / 1_000_000
        if (1..<1000).contains(milliseconds) { return "\(milliseconds)ms" }
        let seconds = milliseconds / 1000
        let units: [(size: Int64, name: String)] = [(86_400, "d"), (3600, "h"), (60, "m"), (1, "s")]
        guard let index = units.dropLast().firstIndex(where: { seconds >= $0.size }) else { return "\(seconds)s" }
        let (large, small) = (units[index], units[index + 1])
        let rest = seconds % large.size / small.size
        return "\(seconds / large.size)\(large.name)" + (rest == 0 ? "" : "\(rest)\(small.name)")
    }

    static func bytes(_ count: Int64) -> String {
        let units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"]
        let power = units.indices.last { count >= Int64(1) << (10 * $0) } ?? 0
        return decimal(count, per: Int64(1) << (10 * power), digits: 2) + units[power]
    }

    static func cpus(_ nanoCPUs: Int64) -> String { decimal(nanoCPUs, per: 1_000_000_000, digits: 3) }

    /// Rounds down, so that a free amount never looks larger than it is.
    private static func decimal(_ value: Int64, per unit: Int64, digits: Int) -> String {
        var (rest, fraction) = (max(value, 0) % unit, "")
        for _ in 0..<digits {
            fraction += String(rest * 10 / unit)
            rest = rest * 10 % unit
        }
        while fraction.last == "0" { fraction.removeLast() }
        return String(max(value, 0) / unit) + (fraction.isEmpty ? "" : "." + fraction)
    }

    /// One shell word, so that a remedy can be pasted whatever a name holds.
    static func quoted(_ word: String) -> String { word.shellWord }

    /// Puts `node2` before `node10`.
    static func precedes(_ left: String, _ right: String) -> Bool { sortKey(left) < sortKey(right) }

    /// In the order of ``precedes(_:_:)``. It takes each name apart once, and not for each comparison.
    static func sorted(_ names: [String]) -> [String] { names.map(sortKey).sorted { $0 < $1 }.map(\.name) }

    private static func sortKey(_ name: String) -> (stem: String, digits: Int, name: String) {
        let digits = name.reversed().prefix { $0.isASCII && $0.isNumber }.count
        return (String(name.dropLast(digits)), digits, name)
    }
}
