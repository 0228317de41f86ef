package import APITypes
package import SwarmCore
import SwarmModel

/// The values of the variables that the dashboard stores for a stack, and that its differences must not show.
///
/// Loading a file splits, quotes and converts values. So texts are compared by their letters and digits alone, and a
/// field that contains a value is hidden whole.
package struct StoredValues: Sendable {
    /// A shorter value counts only as a word of its own: `1` is part of too many others.
    private static let shortestPart: Int = 4
    private static let prefixLength: Int = 3
    private static let space: UInt8 = UInt8(ascii: " ")
    private static let sides: [String] = ["Old", "New", "OldValue", "NewValue"]

    /// By their first bytes.
    private var patterns: [ArraySlice<UInt8>: Set<[UInt8]>] = [:]

    /// The variables of the sources, with those in their hidden files of variables.
    package init(_ sources: [StoredSource]) {
        for source in sources {
            for value in source.variables.values { add(value) }
            for name in source.hiddenFiles where UploadedFiles.holdsVariables(name) {
                let bytes: [UInt8] = Base64.decode(Array((source.files[name] ?? "").utf8)) ?? []
                for entry in EnvironmentFile.dotenv(bytes, variables: source.variables).entries {
                    add(entry.value ?? "")
                }
            }
        }
    }

    /// The JSON form of a plan. Both sides of a field are hidden, since one may be an older value of the variable.
    package func hidden(in plan: JSONValue) -> JSONValue {
        guard !patterns.isEmpty, let changes = plan["Changes"]?.elements else { return plan }
        var plan: JSONValue = plan
        plan["Changes"] = .array(
            changes.map { change in
                var change: JSONValue = change
                if let fields = change["Fields"]?.elements { change["Fields"] = .array(fields.map(hidden(inField:))) }
                return change
            })
        return plan
    }

    private func hidden(inField field: JSONValue) -> JSONValue {
        guard Self.sides.contains(where: { field[$0]?.text.map(contains) == true }) else { return field }
        var field: JSONValue = field
        for side in Self.sides where field[side]?.text != nil { field[side] = .string(Redaction.placeholder) }
        return field
    }

    private mutating func add(_ value: String) {
        // A file may spell a size or a duration in another unit than the plan does.
        let size: Int64? = try? ByteCount.composeFile.parse(value)
        let duration: Int64? = try? GoDuration.parse(value, as: .stackFile)
        for text in [value] + [size, duration].compactMap({ $0.map { String($0) } }) where !text.isEmpty {
            let words: [UInt8] = Self.words(text)
            let inner: [UInt8] = Array(words.dropFirst().dropLast())
            let pattern: [UInt8] = inner.count < Self.shortestPart ? words : inner
            patterns[pattern.prefix(Self.prefixLength), default: []].insert(pattern)
        }
    }

    private func contains(_ text: String) -> Bool {
        let words: [UInt8] = Self.words(text)
        return words.indices.contains { start in
            let rest: ArraySlice<UInt8> = words[start...]
            return patterns[rest.prefix(Self.prefixLength)]?.contains { rest.starts(with: $0) } == true
        }
    }

    /// The runs of letters and digits in lower case, between spaces. A text without any stays as it is.
    private static func words(_ text: String) -> [UInt8] {
        let runs: [Substring] = text.lowercased().split { !$0.isLetter && !$0.isNumber }
        return [space] + Array((runs.isEmpty ? text : runs.joined(separator: " ")).utf8) + [space]
    }
}
