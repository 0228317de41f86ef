/// A set of connections to one port, by their addresses and their source port.
package struct ClientRegion: Sendable, Hashable {
    /// All combinations of these values.
    package struct Box: Sendable, Hashable {
        package var source = NumberSet.all
        package var destination = NumberSet.all
        package var sourcePort = NumberSet.all

        subscript(field: Firewall.Field) -> NumberSet {
            get {
                switch field {
                case .source: source
                case .destination: destination
                case .sourcePort: sourcePort
                }
            }
            set {
                switch field {
                case .source: source = newValue
                case .destination: destination = newValue
                case .sourcePort: sourcePort = newValue
                }
            }
        }

        var isEmpty: Bool { source.isEmpty || destination.isEmpty || sourcePort.isEmpty }

        func intersection(_ other: Box) -> Box {
            var box = self
            for field in Firewall.Field.allCases where other[field] != .all {
                box[field].formIntersection(other[field])
            }
            return box
        }
    }

    /// A source port that no rule is likely to single out.
    private static let usualSourcePort: UInt128 = 50_001

    /// They may overlap.
    package private(set) var boxes: [Box] = []

    init() {}
    init(_ box: Box) { insert(box) }

    package var isEmpty: Bool { boxes.isEmpty }

    /// The sources whose ordinary connections to that address are in the region.
    func sources(calling destination: UInt128) -> NumberSet {
        NumberSet(
            joining: boxes.filter {
                $0.destination.contains(destination) && $0.sourcePort.contains(Self.usualSourcePort)
            }.map(\.source))
    }

    func filter(_ isIncluded: (Box) -> Bool) -> ClientRegion {
        var region = ClientRegion()
        region.boxes = boxes.filter(isIncluded)
        return region
    }

    mutating func formUnion(_ other: ClientRegion) { for box in other.boxes { insert(box) } }

    func intersection(_ other: Box) -> ClientRegion {
        guard other != Box() else { return self }
        var region = ClientRegion()
        for box in boxes { region.insert(box.intersection(other)) }
        return region
    }

    func subtracting(_ other: Box) -> ClientRegion {
        var region = ClientRegion()
        for var box in boxes {
            guard !box.intersection(other).isEmpty else {
                region.insert(box)
                continue
            }
            for field in Firewall.Field.allCases where other[field] != .all {
                var outside = box
                outside[field].subtract(other[field])
                region.insert(outside)
                box[field].formIntersection(other[field])
            }
        }
        return region
    }

    /// Joins boxes that differ in one field only, so that a region has few of them.
    private mutating func insert(_ box: Box) {
        guard !box.isEmpty else { return }
        for (index, present) in boxes.enumerated() {
            let differing = Firewall.Field.allCases.filter { present[$0] != box[$0] }
            guard let field = differing.first else { return }
            guard differing.count == 1 else { continue }
            var joined = boxes.remove(at: index)
            joined[field].formUnion(box[field])
            return insert(joined)
        }
        boxes.append(box)
    }
}
