import CYAML
import SwarmCore

/// Gives libyaml's events for a text. An alias is one event, so nothing is expanded here.
@safe final class YAMLParser {
    struct Event {
        enum Kind: Equatable {
            case documentStart, streamEnd, list
            case map(hasBraces: Bool)
            /// It ends a collection.
            case end
            case documentEnd(isMarked: Bool)
            case alias(String)
            case scalar(String, isPlain: Bool)
        }

        var kind: Kind
        var position: Position
        var anchor: String?
        var tag: String?

        var isEmpty: Bool { kind == .scalar("", isPlain: true) && anchor == nil && tag == nil }
    }

    let source: YAMLSource
    private let input: UnsafeMutableBufferPointer<UInt8>
    private let parser: UnsafeMutablePointer<yaml_parser_t>

    init(_ source: YAMLSource) {
        self.source = source
        unsafe input = .allocate(capacity: source.bytes.count)
        unsafe parser = .allocate(capacity: 1)
        _ = unsafe input.initialize(fromContentsOf: source.bytes)
        unsafe yaml_parser_initialize(parser)
        unsafe yaml_parser_set_input_string(parser, input.baseAddress, input.count)
    }

    deinit {
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
        unsafe input.deallocate()
    }

    func next() throws(YAMLProblem) -> Event {
        var event = unsafe yaml_event_t()
        guard unsafe yaml_parser_parse(parser, &event) == 1 else { throw problem() }
        defer { unsafe yaml_event_delete(&event) }
        let start = unsafe position(event.start_mark)
        switch unsafe event.type {
        case YAML_STREAM_START_EVENT: return try next()
        case YAML_DOCUMENT_START_EVENT: return Event(kind: .documentStart, position: start)
        case YAML_DOCUMENT_END_EVENT:
            return unsafe Event(kind: .documentEnd(isMarked: event.data.document_end.implicit == 0), position: start)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: return Event(kind: .end, position: start)
        case YAML_ALIAS_EVENT: return unsafe Event(kind: .alias(name(event.data.alias.anchor) ?? ""), position: start)
        case YAML_SCALAR_EVENT:
            let scalar = unsafe event.data.scalar
            let text = unsafe source.written(
                String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self),
                hasEscapes: scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE)
            var found = unsafe Event(
                kind: .scalar(text, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE), position: start,
                anchor: name(scalar.anchor), tag: name(scalar.tag))
            // A missing value stands at its colon or dash.
            if found.isEmpty { found.position.column = max(1, start.column - 1) }
            return found
        case YAML_SEQUENCE_START_EVENT:
            let list = unsafe event.data.sequence_start
            return unsafe Event(kind: .list, position: opening(event), anchor: name(list.anchor), tag: name(list.tag))
        case YAML_MAPPING_START_EVENT:
            let map = unsafe event.data.mapping_start
            return unsafe Event(
                kind: .map(hasBraces: map.style == YAML_FLOW_MAPPING_STYLE), position: opening(event),
                anchor: name(map.anchor), tag: name(map.tag))
        default: return Event(kind: .streamEnd, position: start)
        }
    }

    private func name(_ text: UnsafeMutablePointer<UInt8>?) -> String? {
        unsafe text.map { unsafe source.written(String(cString: $0), hasEscapes: false) }
    }

    private func position(_ mark: yaml_mark_t) -> Position {
        Position(file: source.file.name, line: mark.line + 1, column: mark.column + 1)
    }

    /// A collection stands at its bracket or first entry, which may be below its anchor.
    private func opening(_ event: yaml_event_t) -> Position {
        unsafe position(event.start_mark.line == event.end_mark.line ? event.start_mark : event.end_mark)
    }

    private func problem() -> YAMLProblem {
        let state = unsafe parser.pointee
        let text = unsafe state.problem.map { unsafe String(cString: $0) } ?? "out of memory"
        guard unsafe state.error != YAML_READER_ERROR else {
            let line = unsafe 1 + source.bytes.prefix(state.problem_offset).count { $0 == 0x0a }
            return YAMLProblem(position: Position(file: source.file.name, line: line), message: text + ": remove them")
        }
        let start = unsafe position(state.context_mark)
        // libyaml misses a key's colon only on the next line.
        let place = unsafe text == "could not find expected ':'" ? start : position(state.problem_mark)
        let context = unsafe state.context.map { unsafe " \(String(cString: $0)) that begins at line \(start.line)" }
        return source.syntaxProblem(text + (start == place ? "" : context ?? ""), at: place)
    }
}
