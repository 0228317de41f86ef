import EngineHTTP
import LogGathering
import NIOCore
import Ports
import SwarmCore
import SwarmModel

/// Docker's framing of log lines: an 8-byte header and one whole line in each frame.
struct LogFormat: Sendable {
    private let showsTime: Bool
    private let showsDetails: Bool
    /// Attributes before and after those of the swarm, for all are sorted by name.
    private let (first, last): (String, String)

    /// `attributes` are shown before every line if the request asks for details.
    init(_ request: Request, attributes: [String: String] = [:]) {
        self.init(
            showsTime: request.flag("timestamps"), showsDetails: request.flag("details"), attributes: attributes)
    }

    init(showsTime: Bool, showsDetails: Bool, attributes: [String: String]) {
        (self.showsTime, self.showsDetails) = (showsTime, showsDetails)
        let sorted = attributes.sorted { $0.key < $1.key }
        let words = { (list: ArraySlice<(key: String, value: String)>) in
            list.map { Self.escaped($0.key) + "=" + Self.escaped($0.value) }.joined(separator: ",")
        }
        let split = sorted.firstIndex { $0.key > "com.docker.swarm." } ?? sorted.count
        (first, last) = (words(sorted[..<split]), words(sorted[split...]))
    }

    /// As Go's `url.QueryEscape`.
    private static func escaped(_ text: String) -> String {
        String(text.percentEncoded(keeping: "-_.~ ", uppercase: true).map { $0 == " " ? "+" : $0 })
    }

    /// Of a frame: stream, padding, length.
    static let frameHeaderBytes = 8

    /// - Parameter ofContainer: Docker takes any `tail` that is no count for all lines there, and refuses it for tasks.
    static func options(_ request: Request, now: Timestamp, ofContainer: Bool = false) throws -> LogOptions {
        var options = LogOptions()
        options.stdout = request.flag("stdout")
        options.stderr = request.flag("stderr")
        options.follow = request.flag("follow")
        options.since = try time(request.value("since"), "since", now)
        options.until = try time(request.value("until"), "until", now)
        if let tail = request.value("tail"), !tail.isEmpty, tail != "all" {
            guard let count = Int(tail), count >= 0 else {
                if ofContainer { return options }
                throw SwarmError(.unknown, "tail value must be a positive integer or \"all\"")
            }
            options.tail = count
        }
        return options
    }

    private static func time(_ text: String?, _ name: String, _ now: Timestamp) throws -> Timestamp? {
        guard let text, !text.isEmpty, text != "0" else { return nil }
        guard let time = ClientTime.parse(text, now: now) else {
            throw SwarmError(
                .unknown,
                "could not parse \(name) timestamp: strconv.ParseInt: parsing \"\(text)\": invalid syntax")
        }
        return ClientTime.isUnset(time) ? nil : time
    }

    /// What stands before a line: its time, its details.
    func head(_ line: LogLine, of source: GatheredLine?) -> String {
        var text = ""
        if showsTime { text += line.time.descriptionWithFixedFraction + " " }
        if showsDetails {
            text += first
            if let source {
                if !first.isEmpty { text += "," }
                text += "com.docker.swarm.node.id=\(source.node),com.docker.swarm.service.id=\(source.service),"
                text += "com.docker.swarm.task.id=\(source.task)"
            }
            if !last.isEmpty { text += (first.isEmpty && source == nil ? "" : ",") + last }
            text += " "
        }
        return text
    }

    /// - Parameter source: whose line it is; nil for a container that is no task.
    /// - Parameter continuesLine: the previous frame of the stream was a fragment of the same line.
    func frame(_ line: LogLine, of source: GatheredLine?, continuesLine: Bool = false) -> ByteBuffer {
        let text = continuesLine ? "" : head(line, of: source)
        let newline = line.isPartial ? 0 : 1
        var buffer = ByteBuffer()
        buffer.writeBytes([line.stream.rawValue, 0, 0, 0])
        buffer.writeInteger(UInt32(text.utf8.count + line.text.count + newline))
        buffer.writeString(text)
        buffer.writeBytes(line.text)
        if newline == 1 { buffer.writeStaticString("\n") }
        return buffer
    }
}
