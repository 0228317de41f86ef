package import LogGathering
import Ports
package import SwarmCore
import SwarmModel

/// What a manager asks of a node's logs, and the answer, as bytes. Format 1: the format's number, then the fields.
package enum LogCallCodec {
    package static let version: UInt8 = 1

    package static func encode(_ ask: LogAsk) throws(SwarmError) -> [UInt8] {
        var writer = WireWriter()
        writer.byte(version)
        writer.flag(ask.stdout)
        writer.flag(ask.stderr)
        for time in [ask.since, ask.until] {
            try writer.optional(time) { writer, time throws(SwarmError) in writer.signed(time.nanoseconds) }
        }
        writer.signed(ask.patience.wholeNanoseconds)
        writer.count(ask.bytesMax)
        try writer.list(ask.wants) { writer, want throws(SwarmError) in
            writer.text(want.task)
            writer.text(want.container)
            writer.position(want.position)
            try writer.optional(want.tail) { writer, tail throws(SwarmError) in writer.count(tail) }
        }
        try writer.ends(ask.wants.map(\.end))
        return writer.bytes
    }

    package static func decodeAsk(_ bytes: [UInt8]) throws(SwarmError) -> LogAsk {
        var reader = WireReader(bytes, "a log request")
        try reader.version()
        var options = LogOptions()
        options.stdout = try reader.flag()
        options.stderr = try reader.flag()
        options.since = try reader.optional { reader throws(SwarmError) in Timestamp(nanoseconds: try reader.signed()) }
        options.until = try reader.optional { reader throws(SwarmError) in Timestamp(nanoseconds: try reader.signed()) }
        let patience = Duration.nanoseconds(try reader.signed())
        let bytesMax = try reader.size()
        var wants = try reader.list(each: 12, max: LogAsk.wantsMax) { reader throws(SwarmError) in
            LogAsk.Want(
                task: try reader.text(), container: try reader.text(), position: try reader.position(),
                tail: try reader.optional { reader throws(SwarmError) in try reader.size() })
        }
        for (index, end) in try reader.ends(count: wants.count).enumerated() { wants[index].end = end }
        // A newer release may append fields.
        return LogAsk(wants, options, patience: patience, bytesMax: bytesMax)
    }

    package static func encode(_ answer: LogAnswer) throws(SwarmError) -> [UInt8] {
        var writer = WireWriter()
        writer.byte(version)
        writer.flag(answer.isComplete)
        let entries = answer.outcomes.sorted { $0.key < $1.key }
        try writer.list(entries) { writer, entry throws(SwarmError) in
            writer.count(entry.key)
            switch entry.value {
            case .piece(let piece):
                writer.byte(0)
                try writer.piece(piece)
            case .absent: writer.byte(1)
            case .failed(let reason):
                writer.byte(2)
                writer.text(reason)
            }
        }
        try writer.ends(entries.map { if case .piece(let piece) = $1 { piece.end } else { nil } })
        return writer.bytes
    }

    package static func decodeAnswer(_ bytes: [UInt8]) throws(SwarmError) -> LogAnswer {
        var reader = WireReader(bytes, "a node's logs")
        try reader.version()
        var answer = LogAnswer(isComplete: try reader.flag())
        let entries = try reader.list(each: 2, max: LogAsk.wantsMax) {
            reader throws(SwarmError) -> (Int, LogAnswer.Outcome) in
            let index = try reader.size()
            switch try reader.byte() {
            case 0: return (index, .piece(try reader.piece()))
            case 1: return (index, .absent)
            case 2: return (index, .failed(try reader.text()))
            case let other: throw reader.damaged("outcome \(other) is not known")
            }
        }
        for (index, outcome) in entries { answer.outcomes[index] = outcome }
        for case ((let index, .piece(var piece)), let end) in zip(entries, try reader.ends(count: entries.count)) {
            piece.end = end
            answer.outcomes[index] = .piece(piece)
        }
        // A newer release may append fields.
        return answer
    }
}

/// The messages of ``LogCallCodec``, with what a search adds to them.
package enum LogSearchCodec {
    package static func encode(_ ask: LogAsk) throws(SwarmError) -> [UInt8] {
        var writer = WireWriter()
        writer.blob(try LogCallCodec.encode(ask))
        writer.text(ask.search?.text ?? "")
        writer.flag(ask.search?.ignoresCase == true)
        return writer.bytes
    }

    package static func decodeAsk(_ bytes: [UInt8]) throws(SwarmError) -> LogAsk {
        var reader = WireReader(bytes, "a log search")
        var ask = try LogCallCodec.decodeAsk(reader.blob())
        ask.search = try LogSearch(reader.text(), ignoresCase: reader.flag())
        return ask
    }

    package static func encode(_ answer: LogAnswer) throws(SwarmError) -> [UInt8] {
        var writer = WireWriter()
        writer.blob(try LogCallCodec.encode(answer))
        for case (_, .piece(let piece)) in answer.outcomes.sorted(by: { $0.key < $1.key }) {
            try writer.optional(piece.tailLeft) { writer, tail throws(SwarmError) in writer.count(tail) }
        }
        return writer.bytes
    }

    package static func decodeAnswer(_ bytes: [UInt8]) throws(SwarmError) -> LogAnswer {
        var reader = WireReader(bytes, "a node's search results")
        var answer = try LogCallCodec.decodeAnswer(reader.blob())
        for case (let index, .piece(var piece)) in answer.outcomes.sorted(by: { $0.key < $1.key }) {
            piece.tailLeft = try reader.optional { reader throws(SwarmError) in try reader.size() }
            answer.outcomes[index] = .piece(piece)
        }
        return answer
    }
}

extension WireWriter {
    fileprivate mutating func signed(_ value: Int64) { word(UInt64(bitPattern: value)) }

    fileprivate mutating func position(_ position: LogPosition) {
        signed(position.file)
        count(position.offset)
    }

    /// Writes a message's last field, which is left out if it would hold nothing.
    fileprivate mutating func ends(_ ends: [LogPosition?]) throws(SwarmError) {
        guard ends.contains(where: { $0 != nil }) else { return }
        for end in ends { try optional(end) { writer, end throws(SwarmError) in writer.position(end) } }
    }

    fileprivate mutating func piece(_ piece: LogPiece) throws(SwarmError) {
        position(piece.position)
        flag(piece.isOver)
        flag(piece.hasMore)
        flag(piece.hasGap)
        try list(piece.lines) { writer, line throws(SwarmError) in
            writer.signed(line.time.nanoseconds)
            writer.byte(line.stream.rawValue)
            writer.flag(line.isPartial)
            writer.blob(line.text)
        }
    }
}

extension WireReader {
    fileprivate mutating func version() throws(SwarmError) {
        let version = try byte()
        guard version == LogCallCodec.version else { throw damaged("format \(version) is not known") }
    }

    fileprivate mutating func signed() throws(SwarmError) -> Int64 { Int64(bitPattern: try word()) }

    fileprivate mutating func position() throws(SwarmError) -> LogPosition {
        LogPosition(file: try signed(), offset: try size())
    }

    fileprivate mutating func ends(count: Int) throws(SwarmError) -> [LogPosition?] {
        guard remaining > 0 else { return [] }
        var ends: [LogPosition?] = []
        for _ in 0..<count { ends.append(try optional { reader throws(SwarmError) in try reader.position() }) }
        return ends
    }

    fileprivate mutating func piece() throws(SwarmError) -> LogPiece {
        var piece = LogPiece(position: try position())
        piece.isOver = try flag()
        piece.hasMore = try flag()
        piece.hasGap = try flag()
        piece.lines = try list(each: 11) { reader throws(SwarmError) in
            let time = Timestamp(nanoseconds: try reader.signed())
            let code = try reader.byte()
            guard let stream = LogLine.Stream(rawValue: code) else {
                throw reader.damaged("stream \(code) is not known")
            }
            let isPartial = try reader.flag()
            return LogLine(time: time, stream: stream, text: try reader.blob(), isPartial: isPartial)
        }
        return piece
    }
}
