/// The samples of one scrape, grouped by metric.
///
/// Samples share their labels' bytes and the text is made piece by piece, so a page of many megabytes needs little
/// memory. A sample's two label sets must not have a name in common.
package struct MetricsPage: Sendable {
    private struct Sample {
        var suffix: Suffix = .plain
        var value: Double
        var labels: LabelSet
        var more: LabelSet
    }

    private enum Suffix: String { case plain = "", bucket = "_bucket", sum = "_sum", count = "_count" }

    private struct Family {
        var name: [UInt8]
        var type: String
        var help: String
        var samples: [Sample] = []
    }

    private var families: [Family] = []
    private var positions: [String: Int] = [:]
    /// Whether the text lacks the restricted labels of each sample's first label set.
    package var isPublic = false

    package init() {}

    package mutating func gauge(
        _ name: String, _ help: String, _ value: Double, _ labels: LabelSet = [:], _ more: LabelSet = [:]
    ) {
        add(Sample(value: value, labels: labels, more: more), name, "gauge", help)
    }

    package mutating func gauge(
        _ name: String, _ help: String, _ value: some BinaryInteger, _ labels: LabelSet = [:], _ more: LabelSet = [:]
    ) {
        gauge(name, help, Double(value), labels, more)
    }

    package mutating func counter(
        _ name: String, _ help: String, _ value: Double, _ labels: LabelSet = [:], _ more: LabelSet = [:]
    ) {
        add(Sample(value: value, labels: labels, more: more), name, "counter", help)
    }

    package mutating func counter(
        _ name: String, _ help: String, _ value: some BinaryInteger, _ labels: LabelSet = [:], _ more: LabelSet = [:]
    ) {
        counter(name, help, Double(value), labels, more)
    }

    /// `counts` are not cumulative. There is one for each of the ascending `bounds`, and a last one for larger values.
    package mutating func histogram(
        _ name: String, _ help: String, bounds: [Double], counts: [UInt64], sum: Double, _ labels: LabelSet = [:]
    ) {
        var total = 0.0
        for (bound, count) in zip(bounds + [.infinity], counts) {
            total += Double(count)
            let upperBound: LabelSet = ["le": TextFormat.number(bound)]
            add(Sample(suffix: .bucket, value: total, labels: labels, more: upperBound), name, "histogram", help)
        }
        add(Sample(suffix: .sum, value: sum, labels: labels, more: [:]), name, "histogram", help)
        add(Sample(suffix: .count, value: total, labels: labels, more: [:]), name, "histogram", help)
    }

    private mutating func add(_ sample: Sample, _ name: String, _ type: String, _ help: String) {
        if let position = positions[name] { return families[position].samples.append(sample) }
        positions[name] = families.count
        families.append(Family(name: TextFormat.identifier(name), type: type, help: help, samples: [sample]))
    }

    /// Only the samples whose first label set is owned by one of the stacks.
    package func limited(to stacks: Set<String>) -> MetricsPage {
        var page: MetricsPage = MetricsPage()
        for (name, position) in positions.sorted(by: { $0.value < $1.value }) {
            let family: Family = families[position]
            for sample in family.samples where sample.labels.owner.map(stacks.contains) == true {
                page.add(sample, name, family.type, family.help)
            }
        }
        return page
    }

    // MARK: Text

    /// The whole page.
    package var text: String { String(decoding: pieces(size: 1 << 16).flatMap(\.self), as: UTF8.self) }

    /// The page in pieces of whole lines. Each ends with the line that brings it to `size` bytes.
    package func pieces(size: Int) -> Pieces { Pieces(page: self, size: size) }

    package struct Pieces: Sequence, IteratorProtocol, Sendable {
        fileprivate let page: MetricsPage
        fileprivate let size: Int
        fileprivate var family = 0
        fileprivate var sample = 0

        package mutating func next() -> [UInt8]? {
            guard family < page.families.count else { return nil }
            var bytes: [UInt8] = []
            bytes.reserveCapacity(size + size / 8)
            repeat {
                page.append(sample: sample, ofFamily: family, to: &bytes)
                sample += 1
                if sample == page.families[family].samples.count { (family, sample) = (family + 1, 0) }
            } while family < page.families.count && bytes.count < size
            return bytes
        }
    }

    private func append(sample index: Int, ofFamily position: Int, to bytes: inout [UInt8]) {
        let (name, sample) = (families[position].name, families[position].samples[index])
        if index == 0 {
            bytes += "# HELP ".utf8
            bytes += name + [UInt8(ascii: " ")]
            TextFormat.append(escaping: families[position].help, escapesQuotes: false, to: &bytes)
            bytes += "\n# TYPE ".utf8
            bytes += name
            bytes += " \(families[position].type)\n".utf8
        }
        bytes += name
        if sample.suffix != .plain { bytes += sample.suffix.rawValue.utf8 }
        let first = sample.labels.bytes.prefix(isPublic ? sample.labels.publicCount : .max)
        let second = sample.more.bytes
        if !first.isEmpty || !second.isEmpty {
            bytes.append(UInt8(ascii: "{"))
            bytes += first
            if !first.isEmpty && !second.isEmpty { bytes.append(UInt8(ascii: ",")) }
            bytes += second
            bytes.append(UInt8(ascii: "}"))
        }
        bytes.append(UInt8(ascii: " "))
        bytes += TextFormat.number(sample.value).utf8
        bytes.append(UInt8(ascii: "\n"))
    }
}
