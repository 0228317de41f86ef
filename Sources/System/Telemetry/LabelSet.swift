/// Labels in Prometheus' text format, without the braces. Make one once and use it for many samples.
package struct LabelSet: Sendable, Equatable, ExpressibleByDictionaryLiteral {
    private(set) var bytes: [UInt8] = []
    /// How many of the bytes anyone may read.
    private(set) var publicCount = 0
    /// The stack whose tokens may read the samples. It is not written, and no label's text decides it.
    private(set) var owner: String?

    /// Names are made valid and values are escaped. Of several labels that then have one name, the first is kept.
    /// Anonymous scrapers do not get the `restricted` ones.
    package init(_ labels: [(String, String)], restricted: [(String, String)] = []) {
        var names: Set<[UInt8]> = []
        append(labels, &names)
        publicCount = bytes.count
        append(restricted, &names)
    }

    private mutating func append(_ labels: [(String, String)], _ names: inout Set<[UInt8]>) {
        for (label, value) in labels {
            let name = TextFormat.identifier(label)
            guard names.insert(name).inserted else { continue }
            if !bytes.isEmpty { bytes.append(UInt8(ascii: ",")) }
            bytes += name
            bytes += "=\"".utf8
            TextFormat.append(escaping: value, escapesQuotes: true, to: &bytes)
            bytes.append(UInt8(ascii: "\""))
        }
    }

    package init(dictionaryLiteral labels: (String, String)...) { self.init(labels) }

    package func owned(by stack: String?) -> LabelSet {
        var copy: LabelSet = self
        copy.owner = stack
        return copy
    }
}

/// The spelling of names, texts and numbers in Prometheus' text format, version 0.0.4.
enum TextFormat {
    /// Replaces what a metric's or a label's name may not contain.
    static func identifier(_ name: String) -> [UInt8] {
        let valid = name.unicodeScalars.map { scalar -> UInt8 in
            switch scalar {
            case "a"..."z", "A"..."Z", "0"..."9": UInt8(ascii: scalar)
            default: UInt8(ascii: "_")
            }
        }
        return valid.first.map { $0 > UInt8(ascii: "9") } == true ? valid : [UInt8(ascii: "_")] + valid
    }

    static func append(escaping text: String, escapesQuotes: Bool, to bytes: inout [UInt8]) {
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\\"): bytes += #"\\"#.utf8
            case UInt8(ascii: "\n"): bytes += #"\n"#.utf8
            case UInt8(ascii: "\"") where escapesQuotes: bytes += #"\""#.utf8
            default: bytes.append(byte)
            }
        }
    }

    static func number(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        return Int64(exactly: value).map { String($0) } ?? value.description
    }
}
