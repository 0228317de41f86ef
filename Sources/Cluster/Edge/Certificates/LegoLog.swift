import SwarmCore

/// Follows the messages of one run of lego: lines of text from version 4, and JSON from version 5.
package struct LegoLog: Sendable {
    private static let stampLength: Int = "2026/01/02 03:04:05 ".count
    private static let maximumEntries: Int = 3
    private static let maximumEntryBytes: Int = 16 << 10
    /// How often lego repeats a request. Without `Retry-After`, its waits double from one second.
    private static let retries: Int = 5

    /// The last ones, without debug messages.
    private var entries: [String] = []
    /// The CA's reason, if lego has logged one for its current request.
    private var reason: String = ""
    /// Set once lego sleeps because of a refusal, which it would do for hours.
    package private(set) var awaited: CARefusal?

    package init() {}

    package mutating func read(_ line: String) {
        if line.hasPrefix("{"), let record = try? JSONValue(parsing: Array(line.utf8)), record["msg"] != nil {
            read(record: record)
        } else if line.prefix(Self.stampLength).filter({ !$0.isNumber }) == "// :: " {
            read(entry: String(line.dropFirst(Self.stampLength)))
        } else if entries.last?.utf8.count ?? 0 < Self.maximumEntryBytes {
            let beginning: String = entries.popLast() ?? ""
            entries.append(beginning + " " + line)
        }
    }

    /// The refusal that lego has ended with, if it may be temporary.
    package var finalRefusal: CARefusal? {
        entries.last.flatMap(Self.refusal).flatMap { $0.isTemporary || $0.status == 0 ? $0 : nil }
    }

    /// After lego has ended with an error, which is its last message.
    package func failure(hiding environment: [String]) -> OrderFailure {
        var text: String = (entries.last ?? "lego failed without a message").singleSpaced
        var kind: OrderFailure.Kind = .refused
        if text.hasPrefix("Could not create client") || text.contains("new client: get directory") {
            kind = .notSent
        } else if text.contains("unrecognized DNS provider") {
            text += ". Check the name. If Debian's lego lacks it, put a release of lego into /usr/local/bin"
        } else if text.contains("flag provided but not defined") {
            (kind, text) = (.notSent, "install lego 4 or 5 on the leader: " + text)
        }
        for noise in ["Could not obtain certificates: ", "error: one or more domains had a problem: "] {
            text = String(text.trimmingPrefix(noise))
        }
        return OrderFailure(kind, text, hiding: environment)
    }

    /// The newest message comes first, because a long text is cut.
    package func timeout(after limit: Duration, hiding environment: [String]) -> OrderFailure {
        var text: String = "lego did not finish within " + GoDuration.format(limit.wholeNanoseconds)
        if !entries.isEmpty { text += ". Its last message: " + entries.reversed().joined(separator: "; before that: ") }
        return OrderFailure(.refused, text, hiding: environment)
    }

    private mutating func read(record: JSONValue) {
        guard record["level"]?.text == "DEBUG" else {
            let parts: [String] = ["msg", "error"].compactMap { record[$0]?.text }.filter { $0 != "Error" }
            return add(parts.joined(separator: ": "))
        }
        guard let request = record["request"]?.text, let wait = record["timeout"]?.integer,
            let left = record["remaining"]?.integer
        else {
            reason = ""
            return
        }
        noteRetry(of: request, after: .nanoseconds(wait), left: Int(left))
    }

    /// A retry reads `[DEBUG] POST URL (status: 429): retrying in 3h20m0s (5 left)`.
    private mutating func read(entry: String) {
        guard entry.hasPrefix("[DEBUG] ") else { return add(entry) }
        let halves: [Substring] = entry.trimmingPrefix("[DEBUG] ").split(separator: ": retrying in ")
        let words: [Substring] = halves.last?.split(separator: " ") ?? []
        guard halves.count == 2, words.count == 3, let wait = try? GoDuration.parse(String(words[0])),
            let left = Int(words[1].dropFirst())
        else {
            reason = ""
            return
        }
        noteRetry(of: String(halves[0]), after: .nanoseconds(wait), left: left)
    }

    private mutating func add(_ entry: String) {
        if entry.contains("retry: ") { reason = Self.refusal(in: entry)?.reason ?? "" }
        entries = entries.filter { $0 != entry }.suffix(Self.maximumEntries - 1) + [entry]
    }

    private mutating func noteRetry(of request: String, after wait: Duration, left: Int) {
        let words: [Substring] = request.split(separator: " ")
        guard words.count == 4, let status = Int(words[3].dropLast()), (1...Self.retries).contains(left) else { return }
        let ownSeconds: Int = 1 << (Self.retries - left)
        let refusal: CARefusal = CARefusal(
            status: status, url: String(words[1]), reason: reason, wait: wait == .seconds(ownSeconds) ? nil : wait)
        if refusal.isTemporary, max(wait, .seconds(ownSeconds)) > CARefusal.waitMax { awaited = awaited ?? refusal }
    }

    /// Reads `… STATUS :: METHOD :: URL :: TYPE :: DETAIL`, in which the method and the URL may be absent.
    private static func refusal(in entry: String) -> CARefusal? {
        let parts: [String] = entry.split(separator: " ::").map(\.singleSpaced)
        guard parts.count >= 2, let word = parts[0].split(separator: " ").last, let status = Int(word) else {
            return nil
        }
        let hasRequest: Bool = parts.count > 2 && ["GET", "HEAD", "POST"].contains(parts[1])
        return CARefusal(
            status: status, url: hasRequest ? parts[2] : "",
            reason: parts.dropFirst(hasRequest ? 3 : 1).joined(separator: " :: "), wait: nil)
    }
}
