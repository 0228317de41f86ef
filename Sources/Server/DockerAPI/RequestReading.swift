package import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// Reading what clients send, with Docker's refusals.
extension Request {
    /// The largest JSON body that is read, in bytes; secrets and configs are the largest honest ones.
    static let bodyMax = 8 << 20

    /// `ownFields` are names that keep their spelling, although Docker has another.
    package func decode<Value: Decodable>(_ type: Value.Type, ownFields: [String] = []) async throws -> Value {
        let content = head.headers.first(name: "content-type") ?? ""
        let bytes = Array(buffer: try await body.collect(upTo: Self.bodyMax))
        guard !bytes.isEmpty else { return try decode(Array("{}".utf8)) }
        guard content.isEmpty || content.lowercased().hasPrefix("application/json") else {
            throw SwarmError(
                .invalidArgument, "unsupported Content-Type header (\(content)): must be 'application/json'")
        }
        return try decode(bytes, ownFields)
    }

    private func decode<Value: Decodable>(_ bytes: [UInt8], _ ownFields: [String] = []) throws -> Value {
        do {
            let decoder = JSONDecoder()
            decoder.keyDecodingStrategy = .custom { path in
                let written = path.last?.stringValue ?? ""
                if let own = ownFields.first(where: { $0.lowercased() == written.lowercased() }) { return AnyKey(own) }
                return AnyKey(GoFieldNames.declaredName(of: written, in: path.dropLast().last?.stringValue))
            }
            // The decoder only reads, so the body need not be in memory twice.
            let value = try unsafe bytes.withUnsafeBytes { text in
                let start = unsafe UnsafeMutableRawPointer(mutating: text.baseAddress)
                let data = unsafe start.map { unsafe Data(bytesNoCopy: $0, count: text.count, deallocator: .none) }
                return try decoder.decode(Value.self, from: data ?? Data())
            }
            try FieldReview.check(body: bytes)
            guard var worded = value as? any EnumeratedWords else { return value }
            worded.lowercaseWords()
            return worded as? Value ?? value
        } catch let error as DecodingError {
            if case .dataCorrupted(let context) = error, context.codingPath.isEmpty,
                let words = JSONValue.syntaxError(in: bytes)
            {
                throw SwarmError(.invalidArgument, words)
            }
            // The decoder calls numbers that do not fit the field no JSON, and does not say where.
            if case .dataCorrupted(let context) = error, context.codingPath.isEmpty,
                (try? JSONDecoder().decode(WellFormed.self, from: Data(bytes))) != nil
            {
                throw SwarmError(
                    .invalidArgument,
                    "invalid JSON: a number is negative, too large or a fraction, which its field does not allow")
            }
            throw SwarmError(.invalidArgument, "invalid JSON: \(error.words(of: "the body"))")
        }
    }

    /// Docker's booleans: absent, empty, 0, no, false and none are false.
    package func flag(_ name: String) -> Bool {
        let words = (value(name) ?? "").lowercased().split(whereSeparator: \.isWhitespace)
        return !["", "0", "no", "false", "none"].contains(words.joined(separator: " "))
    }

    /// The booleans that Docker reads with Go's `ParseBool`: `f` is false here, and an unknown word is refused.
    func strictFlag(_ name: String) throws(SwarmError) -> Bool {
        switch value(name) ?? "" {
        case "", "0", "f", "F", "false", "False", "FALSE": return false
        case "1", "t", "T", "true", "True", "TRUE": return true
        case let text: throw SwarmError(.invalidArgument, "invalid value for \(name): \(text): use true or false")
        }
    }

    /// `?version=N`, which every update must carry.
    func requiredVersion(_ kind: String) throws -> UInt64 {
        let text = value("version") ?? ""
        guard let version = UInt64(text) else {
            // Docker gives the reason for these two to its log alone.
            guard kind != "secret", kind != "config" else {
                throw SwarmError(.invalidArgument, "invalid \(kind) version")
            }
            let reason = "strconv.ParseUint: parsing \"\(text)\": invalid syntax"
            throw SwarmError(.invalidArgument, "invalid \(kind) version '\(text)': \(reason)")
        }
        return version
    }

    /// The filters that have values; unknown keys are refused.
    package func filters(_ known: Set<String>) throws -> [String: [String]] {
        let filters = try Self.filters(value("filters") ?? "", known: known)
        try checkVisibility(ofLabels: filters["label"] ?? [])
        return filters
    }

    package static func filters(_ text: String, known: Set<String>) throws -> [String: [String]] {
        let parsed = try QueryFilters.parse(text)
        for key in parsed.keys.sorted() where !known.contains(key) {
            throw SwarmError(.invalidArgument, "Invalid filter '\(key)'")
        }
        return parsed.filter { !$0.value.isEmpty }
    }
}

/// Any JSON text: only the decoder's reading of it counts.
struct WellFormed: Decodable {
    init(from decoder: any Decoder) throws {}
}

/// Finding objects as Docker does: full identifier, exact name, unique identifier prefix.
enum Lookup {
    static func find<Object: SwarmObject>(
        _ argument: String, _ kind: String, in objects: [Object], name: (Object) -> String?
    ) throws(SwarmError) -> Object {
        if let exact = objects.first(where: { $0.id == argument }) { return exact }
        let named = objects.filter { name($0) == argument }
        let prefixed = argument.isEmpty ? [] : objects.filter { $0.id.hasPrefix(argument) }
        return try only(named.isEmpty ? prefixed : named, argument, kind)
    }

    /// The same without a walk through all objects where the whole identifier or a unique name is given, and without a
    /// copy of those that are not meant where it is not.
    static func find<Object: SwarmObject>(
        _ argument: String, _ kind: String, in table: Table<Object>, name: (Object) -> String?
    ) throws(SwarmError) -> Object {
        try find(argument, kind, in: table, where: { _ in true }, name: name)
    }

    /// Objects that are not visible count as absent.
    static func find<Object: SwarmObject>(
        _ argument: String, _ kind: String, in table: Table<Object>, where isVisible: (Object) -> Bool,
        name: (Object) -> String?
    ) throws(SwarmError) -> Object {
        if let exact = table[argument], isVisible(exact) { return exact }
        if let named = table.named(argument), name(named) == argument, isVisible(named) { return named }
        var (named, prefixed): ([Object], [Object]) = ([], [])
        table.forEach { object in
            guard isVisible(object) else { return }
            if name(object) == argument { named.append(object) }
            if !argument.isEmpty, object.id.hasPrefix(argument) { prefixed.append(object) }
        }
        return try only(named.isEmpty ? prefixed : named, argument, kind)
    }

    static func node(_ argument: String, in nodes: Table<Node>) throws(SwarmError) -> Node {
        if let exact = nodes[argument] { return exact }
        let named = nodes.sorted.filter { $0.description.hostname == argument }.preferringMembers
        return try find(argument, "node", in: named.isEmpty ? nodes.sorted : named) { $0.description.hostname }
    }

    private static func only<Object>(
        _ matches: [Object], _ argument: String, _ kind: String
    ) throws(SwarmError) -> Object {
        guard matches.count <= 1 else {
            throw SwarmError(
                .invalidArgument, "\(kind) \(argument) is ambiguous (\(matches.count) matches found)")
        }
        guard let match = matches.first else { throw SwarmError(.notFound, "\(kind) \(argument) not found") }
        return match
    }

    static func matches(_ labels: [String: String]?, _ wanted: [String]) -> Bool {
        wanted.allSatisfy { text in
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(
                String.init)
            guard let value = labels?[parts[0]] else { return false }
            return parts.count == 1 || value == parts[1]
        }
    }

    static func hasPrefix(_ text: String, _ prefixes: [String]) -> Bool {
        prefixes.isEmpty || prefixes.contains { text.hasPrefix($0) }
    }
}

/// Turns our errors into Docker's status codes.
enum StatusMapping {
    static func describe(_ error: any Error) -> APIError {
        guard let error = error as? SwarmError else { return APIError(.internalServerError, "\(error)") }
        let status: HTTPResponseStatus =
            switch error.code {
            case .invalidArgument, .failedPrecondition: .badRequest
            case .notFound: .notFound
            case .conflict: .conflict
            case .unauthenticated: .unauthorized
            case .permissionDenied: .forbidden
            case .unimplemented: .notImplemented
            case .unavailable: .serviceUnavailable
            case .notLeader, .outdatedVersion, .deadlineExceeded, .resourceExhausted, .unknown, .internal:
                .internalServerError
            }
        return APIError(status, error.description)
    }
}
