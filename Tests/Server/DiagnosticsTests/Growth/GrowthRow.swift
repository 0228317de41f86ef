import APITypes
import FoundationEssentials
import SwarmModel
import Testing

/// A row of `Scripts/bench.d/growth.txt`, which describes its format.
struct GrowthRow: CustomTestStringConvertible {
    let name: String
    let usual: Int
    let limit: Int
    let flags: [Substring]
    private var lines: [(place: Substring, text: Substring)] = []

    var testDescription: String { name }

    /// Without the rows that only the benchmark can send.
    static let all: [GrowthRow] = {
        let root = #filePath.split(separator: "/").dropLast(5).joined(separator: "/")
        let table = (try? String(contentsOfFile: "/\(root)/Scripts/bench.d/growth.txt", encoding: .utf8)) ?? ""
        var rows: [GrowthRow] = []
        for line in table.split(separator: "\n") where !line.hasPrefix("#") && !line.hasPrefix("exempt ") {
            if line.hasPrefix(" ") {
                let words = line.dropFirst(2).split(separator: " ", maxSplits: 1)
                rows[rows.count - 1].lines.append((words[0], words.dropFirst().first ?? ""))
            } else {
                let words = line.prefix { $0 != ":" }.split(separator: " ")
                let (usual, limit) = (Int(words[1]) ?? 0, Int(words[2]) ?? 0)
                rows.append(GrowthRow(name: String(words[0]), usual: usual, limit: limit, flags: Array(words[3...])))
            }
        }
        return rows.filter { !$0.lines.contains { $0.place == "send" } }
    }()

    func networks(_ size: Int) throws -> [NetworkSpec] { try objects("network", size) }
    func secrets(_ size: Int) throws -> [SecretSpec] { try objects("secret", size) }
    func configs(_ size: Int) throws -> [ConfigSpec] { try objects("config", size) }

    func services(_ size: Int) throws -> [ServiceSpec] {
        try (1...(flags.contains("copies") ? size : 1)).map { number in
            let container = object(#""Image": "busybox:latest""#, "container", size, number)
            let task = object(#""ContainerSpec": \#(container)"#, "task", size, number)
            let own = #""Name": "shop_s\#(number)", "Labels": \#(labels("label", size, number)), "TaskTemplate": "#
            return try JSONDecoder().decode(ServiceSpec.self, from: Data(object(own + task, "spec", size, number).utf8))
        }
    }

    private func objects<Spec: Decodable>(_ kind: String, _ size: Int) throws -> [Spec] {
        let count = lines.contains { $0.place == kind + "s" } ? size : lines.count { $0.place == kind }
        return try (0..<count).map { index in
            let text = #"{"Name": "shop_x\#(index + 1)", "Labels": \#(labels(kind, size, index + 1))}"#
            return try JSONDecoder().decode(Spec.self, from: Data(text.utf8))
        }
    }

    private func labels(_ place: String, _ size: Int, _ number: Int) -> String {
        object(#""\#(StackLabel.namespace)": "shop""#, place, size, number)
    }

    private func object(_ members: String, _ place: String, _ size: Int, _ number: Int) -> String {
        let own = lines.filter { $0.place == place && !$0.text.isEmpty }.map { Self.expand($0.text, size, number) }
        return "{" + ([members] + own).joined(separator: ",") + "}"
    }

    private static func expand(_ text: Substring, _ size: Int, _ number: Int) -> String {
        func fill(_ part: Substring, _ number: Int) -> String {
            let address = "10.9.\(number / 250).\(number % 250 + 2)"
            let values = [("n", "\(number)"), ("p", "\(10000 + number)"), ("a", address), ("size", "\(size)")]
            let pieces = part.split(separator: "$" as Character, omittingEmptySubsequences: false)
            return pieces.dropFirst().reduce(String(pieces[0])) { result, piece in
                let (mark, value) = values.first { piece.hasPrefix($0.0) } ?? ("", "$")
                return result + value + piece.dropFirst(mark.count)
            }
        }
        return text.split(omittingEmptySubsequences: false) { $0 == "<" || $0 == ">" }.enumerated().map { index, part in
            index.isMultiple(of: 2) ? fill(part, number) : (1...size).map { fill(part, $0) }.joined(separator: ",")
        }.joined()
    }
}
