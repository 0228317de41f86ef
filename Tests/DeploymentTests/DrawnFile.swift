import Compose
import SwarmCore

@testable import Simulation

/// A stack file as values by path. A key that begins with `#` is an item of a list.
struct DrawnFile: Equatable {
    private static let files: FilesInMemory = FilesInMemory(["/p/a.env": "A=1\n", "/p/f": "content"])

    /// In YAML's flow style.
    private var values: [[String]: String] = [:]

    var text: String { lines(under: [], indent: "").joined(separator: "\n") + "\n" }

    /// Setting a value discards what was below it, and a value that was in the place of one of its parents.
    subscript(path: [String]) -> String? {
        get { values[path] }
        set {
            values = values.filter { !$0.key.starts(with: path) && (newValue == nil || !path.starts(with: $0.key)) }
            values[path] = newValue
        }
    }

    func keys(under path: [String]) -> [String] {
        Set(values.keys.filter { $0.count > path.count && $0.starts(with: path) }.map { $0[path.count] }).sorted()
    }

    mutating func move(_ source: [String], to destination: [String]) {
        let moved: [[String]: String] = values.filter { $0.key.starts(with: source) }
        self[source] = nil
        for (path, value) in moved { self[destination + path.dropFirst(source.count)] = value }
    }

    func specs() throws(StackFileErrors) -> StackSpecs {
        var files: FilesInMemory = Self.files
        files.files["/p/stack.yml"] = Array(text.utf8)
        let options: StackOptions = StackOptions(workingDirectory: "/p", environment: ["V": "value"])
        return try StackLoader.load(["stack.yml"], options, from: files).specs(stack: DrawnService.stack, from: files)
    }

    private func lines(under path: [String], indent: String) -> [String] {
        keys(under: path).flatMap { key -> [String] in
            let head: String = indent + (key.hasPrefix("#") ? "-" : key + ":")
            if let value = values[path + [key]] { return ["\(head) \(value)"] }
            return [head] + lines(under: path + [key], indent: indent + "  ")
        }
    }
}
