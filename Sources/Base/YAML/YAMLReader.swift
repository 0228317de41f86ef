import SwarmCore

/// Why a text is not YAML, or not YAML that a stack file may hold.
package struct YAMLProblem: Error {
    package var position: Position
    package var message: String
    /// How many values were read before it, up to the limit.
    package var valueCount = 0
}

/// Reads the first document of a YAML 1.2 text into a tree of values with their places.
///
/// Written for this module rather than taken from a library: it bounds depth and alias expansion while it reads,
/// keeps the place of keys, needs neither Foundation nor C, and follows the go-yaml library where YAML leaves a
/// choice, because that is what Docker reads with. Keys are strings.
package struct YAMLReader {
    let file: String
    let bytes: [UInt8]
    var index = 0
    var line = 1
    /// In scalars, from 0.
    var column = 0
    var depth = 0
    package var valueCount = 0
    var aliasedBytes = 0
    /// How many flow collections are open.
    var flowDepth = 0
    /// Whether the innermost flow collection is a sequence.
    var isInFlowSequence = false
    var anchors: [String: (value: Value, size: Int)] = [:]
    package var duplicates: [YAMLProblem] = []
    /// Whether a mapping may have several `<<` keys, as docker-compose 1 allows.
    let allowsRepeatedMerges: Bool
    package var warnings: [YAMLProblem] = []
    /// Where a document begins that is not read.
    package var extraDocument: YAMLProblem?

    private init(file: String, bytes: [UInt8], allowsRepeatedMerges: Bool) {
        (self.file, self.bytes, self.allowsRepeatedMerges) = (file, bytes, allowsRepeatedMerges)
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
        let source = UserText(bytes, name: file)
        let text: [UInt8] = Array(source.text.utf8)
        func attempt(_ bytes: [UInt8]) throws(YAMLProblem) -> (document: Value?, reader: YAMLReader) {
            var reader = YAMLReader(file: file, bytes: bytes, allowsRepeatedMerges: allowsRepeatedMerges)
            try reader.checkText()
            let document: Value?
            do throws(YAMLProblem) { document = try reader.document() } catch {
                let isDamaged: Bool = source.isDamaged(source.lines.dropFirst(error.position.line - 1).first ?? "")
                let hint: String = isDamaged ? "; " + UserText.damage : reader.noBreakSpaceHint
                throw YAMLProblem(
                    position: error.position, message: error.message + hint,
                    valueCount: min(reader.valueCount, YAMLLimits.valuesMax))
            }
            if let document, !source.isIntact { try checkValues(of: document, in: source) }
            return (document, reader)
        }
        let usual = withLineFeeds(text, includingSeparators: false)
        let separated = withLineFeeds(text, includingSeparators: true)
        if usual != separated, let result = try? attempt(usual), result.document?.entries != nil { return result }
        return try attempt(separated)
    }

    /// Text from web pages has no-break spaces, which look like spaces. YAML fails on their line or on the next.
    private var noBreakSpaceHint: String {
        let lines = bytes.split(separator: 0x0a, maxSplits: line, omittingEmptySubsequences: false).prefix(line)
        guard let found = lines.suffix(2).firstIndex(where: { $0.contains([0xc2, 0xa0]) }) else { return "" }
        return "; line \(found + 1) has a no-break space (U+00A0): replace it with a space"
    }

    // MARK: Characters

    /// The byte at an offset from here, 0 past the end.
    func peek(_ offset: Int = 0) -> UInt8 { index + offset < bytes.count ? bytes[index + offset] : 0 }
    var isAtEnd: Bool { index >= bytes.count }

    mutating func advance(_ count: Int = 1) {
        for _ in 0..<count where index < bytes.count {
            let byte = bytes[index]
            index += 1
            if byte == 0x0a || (byte == 0x0d && peek() != 0x0a) {
                (line, column) = (line + 1, 0)
            } else if byte & 0xc0 != 0x80 {
                column += 1
            }
        }
    }

    static func isBreak(_ byte: UInt8) -> Bool { byte == 0x0a || byte == 0x0d }
    static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    /// White space, a line break or the end.
    func isSpace(_ offset: Int = 0) -> Bool {
        index + offset >= bytes.count || Self.isBlank(peek(offset)) || Self.isBreak(peek(offset))
    }

    var isAtLineEnd: Bool { isAtEnd || Self.isBreak(peek()) }

    var position: Position { Position(file: file, line: line, column: column + 1) }

    func problem(_ message: String, at position: Position? = nil) -> YAMLProblem {
        YAMLProblem(position: position ?? self.position, message: message)
    }

    mutating func skipBlanks() { while Self.isBlank(peek()) { advance() } }

    /// Skips one line break of any kind.
    mutating func skipBreak() {
        if peek() == 0x0d && peek(1) == 0x0a { advance() }
        advance()
    }

    /// Goes to the next character that is neither white space, comment nor line break.
    /// - Parameter isFlow: whether tabs may stand before it on its line.
    mutating func skipToContent(isFlow: Bool = false) throws(YAMLProblem) {
        while !isAtEnd {
            let byte = peek()
            if byte == 0x20 {
                advance()
            } else if byte == 0x09 && (isFlow || !isInIndentation) {
                skipBlanks()
            } else if byte == 0x09 {
                // A tab before nothing is harmless; before content it would be taken for indentation.
                let start = position
                skipBlanks()
                guard isAtLineEnd || peek() == UInt8(ascii: "#") else {
                    throw problem("found character that cannot start any token: a tab cannot indent", at: start)
                }
            } else if Self.isBreak(byte) {
                skipBreak()
            } else if byte == UInt8(ascii: "#") {
                while !isAtLineEnd { advance() }
            } else {
                return
            }
        }
    }

    /// Whether only white space is before this place on its line.
    private var isInIndentation: Bool {
        var start = index
        while start > 0 && !Self.isBreak(bytes[start - 1]) {
            start -= 1
            if !Self.isBlank(bytes[start]) { return false }
        }
        return true
    }

    /// Whether `---` or `...` begins here at the first column.
    var isAtDocumentMark: Bool {
        guard column == 0, peek() == UInt8(ascii: "-") || peek() == UInt8(ascii: ".") else { return false }
        return peek(1) == peek() && peek(2) == peek() && isSpace(3)
    }

    // MARK: The document

    /// Refuses control characters, before anything counts on their absence.
    private mutating func checkText() throws(YAMLProblem) {
        func line(of index: Int) -> Position {
            Position(file: file, line: 1 + bytes[..<index].count { $0 == 0x0a })
        }
        let control = bytes.firstIndex { $0 < 0x20 && $0 != 0x09 && $0 != 0x0a && $0 != 0x0d || $0 == 0x7f }
        if let control { throw problem("control characters are not allowed", at: line(of: control)) }
    }

    private mutating func document() throws(YAMLProblem) -> Value? {
        try skipToContent()
        while column == 0 && peek() == UInt8(ascii: "%") {
            let start = position
            let text = restOfLine()
            if text.hasPrefix("%YAML") && text.split(separator: " ").dropFirst().first != "1.1" {
                // go-yaml refuses 1.2 as well; we read it.
                guard text.split(separator: " ").dropFirst().first == "1.2" else {
                    throw problem("found incompatible YAML document", at: start)
                }
            }
            try skipToContent()
        }
        if isAtDocumentMark && peek() == UInt8(ascii: "-") { advance(3) }
        try skipToContent()
        if isAtEnd || isAtDocumentMark { return nil }
        let value = try blockNode(parentIndent: -1, allowsCollection: true)
        try skipToContent()
        guard isAtEnd || isAtDocumentMark else { throw problem("did not find expected <document start>") }
        guard Extent(of: value).pathBytes <= YAMLLimits.pathBytesMax else {
            throw problem(
                "the keys that lead to one value have more than \(YAMLLimits.pathBytesMax) bytes; shorten them",
                at: value.position)
        }
        warnOfFurtherDocuments()
        return value
    }

    private mutating func warnOfFurtherDocuments() {
        while isAtDocumentMark {
            advance(3)
            try? skipToContent(isFlow: true)
        }
        guard !isAtEnd else { return }
        extraDocument = problem(
            "only the first YAML document is read, as in docker stack deploy; put this one in a file of its own "
                + "and add it with -c")
    }

    private mutating func restOfLine() -> String {
        let start = index
        while !isAtLineEnd { advance() }
        return String(decoding: bytes[start..<index], as: UTF8.self)
    }

    // MARK: Counting

    mutating func make(_ content: Value.Content, at position: Position) throws(YAMLProblem) -> Value {
        try count(1, at: position)
        return Value(content, at: position)
    }

    private mutating func count(_ count: Int, at position: Position) throws(YAMLProblem) {
        valueCount += count
        guard valueCount <= YAMLLimits.valuesMax else {
            throw problem(
                "the file holds more than \(YAMLLimits.valuesMax) values once its aliases are expanded; use fewer "
                    + "aliases, or split the file", at: position)
        }
    }

    mutating func enter() throws(YAMLProblem) {
        depth += 1
        try checkDepth(depth)
    }

    private func checkDepth(_ depth: Int) throws(YAMLProblem) {
        guard depth <= YAMLLimits.depthMax else {
            throw problem("exceeded max depth: collections are nested more than \(YAMLLimits.depthMax) deep")
        }
    }

    mutating func leave() { depth -= 1 }

    // MARK: Properties and aliases

    /// A node's anchor and tag.
    struct Properties {
        var anchor: String?
        var tag: String?
        var isEmpty: Bool { anchor == nil && tag == nil }
    }

    /// Reads `&anchor` and `!tag` in either order, on this line.
    mutating func properties() throws(YAMLProblem) -> Properties {
        var found = Properties()
        while true {
            if peek() == UInt8(ascii: "&") && found.anchor == nil {
                advance()
                found.anchor = try anchorName("anchor")
            } else if peek() == UInt8(ascii: "!") && found.tag == nil {
                let start = index
                while !isSpace() && !(flowDepth > 0 && ",[]{}".utf8.contains(peek())) { advance() }
                found.tag = String(decoding: bytes[start..<index], as: UTF8.self)
            } else {
                return found
            }
            skipBlanks()
        }
    }

    private mutating func anchorName(_ what: String) throws(YAMLProblem) -> String {
        let start = index
        while !isSpace() && !",[]{}".utf8.contains(peek()) && !(peek() == UInt8(ascii: ":") && isSpace(1)) {
            advance()
        }
        guard index > start else {
            throw problem("did not find expected alphabetic or numeric character in the \(what)'s name")
        }
        return String(decoding: bytes[start..<index], as: UTF8.self)
    }

    /// Reads `*name` and puts in what it stands for.
    mutating func alias() throws(YAMLProblem) -> Value {
        let start = position
        advance()
        let name = try anchorName("alias")
        guard let (value, size) = anchors[name] else {
            throw problem("unknown anchor '\(name)' referenced", at: start)
        }
        try count(size, at: start)
        let extent = Extent(of: value)
        try checkDepth(depth + extent.height)
        aliasedBytes += extent.bytes
        guard aliasedBytes <= YAMLLimits.aliasedBytesMax else {
            throw problem(
                "the file's aliases repeat more than \(YAMLLimits.aliasedBytesMax >> 20) MiB of text; use fewer "
                    + "aliases, or move long texts to a config", at: start)
        }
        return value
    }

    /// Remembers a node that has an anchor, and makes what its tag says of it.
    mutating func finish(
        _ value: Value, _ properties: Properties, countedFrom: Int, plain: String? = nil
    ) throws(YAMLProblem) -> Value {
        var value = value
        if let tag = properties.tag { value = try Tag.apply(tag, to: value, plain: plain) }
        if let plain, value.string == nil, !value.isNull, value.text != plain { value.spelling = plain }
        if let anchor = properties.anchor { anchors[anchor] = (value, valueCount - countedFrom) }
        return value
    }
}
