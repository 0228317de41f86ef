import SwarmCore

/// Why a text is not YAML, or not YAML that a stack file may hold.
package struct YAMLProblem: Error {
    package var position: Position
    package var message: String
    /// How many values were read before it, up to the limit.
    package var valueCount = 0
}

/// Builds the first document of a YAML text from libyaml's events, as a tree of values with their places.
///
/// It bounds depth and alias expansion while it reads, and follows the go-yaml library where YAML leaves a choice,
/// because that is what Docker reads with. Keys are strings.
package struct YAMLReader {
    private let parser: YAMLParser
    private var depth = 0
    package var valueCount = 0
    private var aliasedBytes = 0
    private var anchors: [String: (value: Value, size: Int)] = [:]
    package var duplicates: [YAMLProblem] = []
    /// Whether a mapping may have several `<<` keys, as docker-compose 1 allows.
    private let allowsRepeatedMerges: Bool
    package var warnings: [YAMLProblem] = []
    /// Where a document begins that is not read.
    package var extraDocument: YAMLProblem?

    private init(_ source: YAMLSource, allowsRepeatedMerges: Bool) {
        parser = YAMLParser(source)
        self.allowsRepeatedMerges = allowsRepeatedMerges
    }

    /// The first document, nil when there is none but comments; and keys that stand twice in one mapping.
    package static func read(
        _ bytes: [UInt8], file: String
    ) throws(YAMLProblem) -> (document: Value?, duplicates: [YAMLProblem]) {
        let (document, reader) = try parse(bytes, file: file, allowsRepeatedMerges: false)
        return (document, reader.duplicates)
    }

    /// The first document, and the reader with the duplicates and warnings that it collected.
    package static func parse(
        _ bytes: [UInt8], file: String, allowsRepeatedMerges: Bool
    ) throws(YAMLProblem) -> (document: Value?, reader: YAMLReader) {
        guard bytes.count <= YAMLLimits.fileBytesMax else {
            throw YAMLProblem(
                position: Position(file: file),
                message: "the file has \(bytes.count) bytes; at most \(YAMLLimits.fileBytesMax) are read")
        }
        let text = UserText(bytes, name: file)
        func attempt(tabs: Bool, separators: Bool) throws(YAMLProblem) -> (document: Value?, reader: YAMLReader) {
            let source = try YAMLSource(text, dropsTabs: tabs, breaksAtSeparators: separators)
            var reader = YAMLReader(source, allowsRepeatedMerges: allowsRepeatedMerges)
            do throws(YAMLProblem) { return (try reader.document(), reader) } catch {
                let count = min(reader.valueCount, YAMLLimits.valuesMax)
                throw YAMLProblem(position: error.position, message: error.message, valueCount: count)
            }
        }
        let hasSeparators = text.text.unicodeScalars.contains { $0 == "\u{2028}" || $0 == "\u{2029}" }
        let hasTabs = text.text.utf8.contains(0x09)
        // Both repairs could change a value, so only a text that fails without them gets them.
        for tabs in (hasTabs ? [false] : []) + (hasSeparators ? [hasTabs] : []) {
            if let result = try? attempt(tabs: tabs, separators: false), result.document?.entries != nil {
                return result
            }
        }
        return try attempt(tabs: hasTabs, separators: true)
    }

    private mutating func document() throws(YAMLProblem) -> Value? {
        guard try parser.next().kind == .documentStart else { return nil }
        let first = try parser.next()
        guard !first.isEmpty else { return nil }
        let value = try node(first)
        try readToEnd()
        guard Extent(of: value).pathBytes <= YAMLLimits.pathBytesMax else {
            throw YAMLProblem(
                position: value.position,
                message: "the keys that lead to one value have more than \(YAMLLimits.pathBytesMax) bytes; shorten them"
            )
        }
        return value
    }

    /// Notes a further document that is not empty. Text after the first one is an error unless a mark ends that one.
    private mutating func readToEnd() throws(YAMLProblem) {
        var isMarked = try parser.next().kind == .documentEnd(isMarked: true)
        var place: Position?
        while place == nil {
            do throws(YAMLProblem) {
                let event = try parser.next()
                switch event.kind {
                case .streamEnd: return
                case .documentStart, .documentEnd: isMarked = true
                default: place = event.isEmpty ? nil : event.position
                }
            } catch {
                guard isMarked else { throw error }
                place = error.position
            }
        }
        let message =
            "only the first YAML document is read, as in docker stack deploy; put this one in a file of its own "
            + "and add it with -c"
        extraDocument = place.map { YAMLProblem(position: $0, message: message) }
    }

    /// Reads the node that begins with this event, applies its tag, and remembers it if it has an anchor.
    private mutating func node(_ event: YAMLParser.Event) throws(YAMLProblem) -> Value {
        let counted = valueCount
        let content: Value.Content
        var plain: String?
        switch event.kind {
        case .alias(let name): return try alias(name, at: event.position)
        case .scalar(let text, let isPlain):
            try checkEncoding(of: text, at: event.position)
            plain = isPlain ? text : nil
            content = isPlain ? PlainScalar.resolve(text) : .string(text)
        default:
            depth += 1
            try checkDepth(depth, at: event.position)
            content = event.kind == .list ? .list(try items()) : .map(try entries(of: event))
            depth -= 1
        }
        try count(1, at: event.position)
        var value = Value(content, at: event.position)
        if let tag = event.tag { value = try Tag.apply(tag, to: value, plain: plain) }
        if let plain, value.string == nil, !value.isNull, value.text != plain { value.spelling = plain }
        if let anchor = event.anchor { anchors[anchor] = (value, valueCount - counted) }
        return value
    }

    private mutating func items() throws(YAMLProblem) -> [Value] {
        var items: [Value] = []
        while case let event = try parser.next(), event.kind != .end { items.append(try node(event)) }
        return items
    }

    /// Resolves merge keys and notes keys that stand twice.
    private mutating func entries(of map: YAMLParser.Event) throws(YAMLProblem) -> [Value.Entry] {
        var builder = MappingBuilder()
        while case let event = try parser.next(), event.kind != .end {
            var key = try key(event)
            let value = try parser.next()
            // In `{front:, back:}`, the colons reach libyaml as text.
            if value.isEmpty, map.kind == .map(hasBraces: true), key.text.hasSuffix(":"),
                event.kind == .scalar(key.text, isPlain: true)
            {
                key.text.removeLast()
            }
            builder.add(key, at: event.position, try node(value))
        }
        let entries = try builder.finish()
        duplicates += builder.duplicates
        if allowsRepeatedMerges {
            warnings += builder.repeatedMerges.map {
                YAMLProblem(
                    position: $0.position, message: "\($0.message); the later one wins. Write <<: [*later, *earlier]")
            }
        } else {
            duplicates += builder.repeatedMerges
        }
        return entries
    }

    private mutating func key(_ event: YAMLParser.Event) throws(YAMLProblem) -> Key {
        // A key does not count as a value.
        let counted = valueCount
        let value = try node(event)
        valueCount = counted
        guard let text = value.string else { throw YAMLProblem(position: event.position, message: Key.notText(value)) }
        let isMerge = event.kind == .scalar("<<", isPlain: true) && (event.tag?.hasSuffix(":merge") ?? true)
        return Key(text: text, isMerge: isMerge)
    }

    private mutating func alias(_ name: String, at position: Position) throws(YAMLProblem) -> Value {
        guard let (value, size) = anchors[name] else {
            throw YAMLProblem(position: position, message: "unknown anchor '\(name)' referenced")
        }
        try count(size, at: position)
        let extent = Extent(of: value)
        try checkDepth(depth + extent.height, at: position)
        aliasedBytes += extent.bytes
        guard aliasedBytes <= YAMLLimits.aliasedBytesMax else {
            throw YAMLProblem(
                position: position,
                message: "the file's aliases repeat more than \(YAMLLimits.aliasedBytesMax >> 20) MiB of text; use "
                    + "fewer aliases, or move long texts to a config")
        }
        return value
    }

    private mutating func count(_ count: Int, at position: Position) throws(YAMLProblem) {
        valueCount += count
        guard valueCount <= YAMLLimits.valuesMax else {
            throw YAMLProblem(
                position: position,
                message: "the file holds more than \(YAMLLimits.valuesMax) values once its aliases are expanded; use "
                    + "fewer aliases, or split the file")
        }
    }

    private func checkDepth(_ depth: Int, at position: Position) throws(YAMLProblem) {
        guard depth <= YAMLLimits.depthMax else {
            throw YAMLProblem(
                position: position,
                message: "exceeded max depth: collections are nested more than \(YAMLLimits.depthMax) deep")
        }
    }

    /// Refuses keys and values with bytes that are not text. Comments may have them.
    private func checkEncoding(of text: String, at position: Position) throws(YAMLProblem) {
        let file = parser.source.file
        guard file.isDamaged(text) else { return }
        // A value may have several lines.
        let index = file.lines.dropFirst(position.line - 1).firstIndex { file.isDamaged($0) }
        let place = Position(file: file.name, line: index.map { $0 + 1 } ?? position.line)
        throw YAMLProblem(position: place, message: UserText.damage)
    }
}
