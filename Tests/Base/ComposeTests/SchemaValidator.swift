import Foundation
import SwarmCore
import Synchronization
import Testing

@testable import Compose

/// Debian's python3-jsonschema with the schema of stack files. One process serves all tests, and ends with its input.
enum SchemaValidator {
    static let reason: Comment = "needs Debian's python3-jsonschema"
    static let isInstalled: Bool = FileManager.default.fileExists(atPath: "/usr/lib/python3/dist-packages/jsonschema")

    /// Reads the schema and then documents, one a line, and prints a list of problems for each.
    private static let program: String = """
        import json, sys
        from jsonschema import Draft7Validator
        validator = Draft7Validator(Draft7Validator.META_SCHEMA)
        for index, line in enumerate(sys.stdin.buffer):
            try:
                document = json.loads(line)
                problems = [".".join(map(str, error.absolute_path)) + ": " + error.message[:200]
                            for error in validator.iter_errors(document)]
            except Exception as error:
                sys.stderr.write(repr(error))
                problems = None
            print(json.dumps(problems), flush=True)
            if index == 0:
                validator = Draft7Validator(document)
        """

    private static let pipes = Mutex<(input: Pipe, output: Pipe)?>(nil)

    /// The problems of a stack file, each as `PATH: MESSAGE`.
    static func problems(_ text: String) throws -> [String] {
        try problems(in: try #require(try document(Array(text.utf8))))
    }

    static func problems(in document: Value) throws -> [String] {
        try pipes.withLock { pipes in
            let running = try pipes ?? start()
            pipes = running
            return try exchange(json(document), running)
        }
    }

    static func document(_ bytes: [UInt8]) throws -> Value? {
        try YAMLReader.parse(bytes, file: "stack.yml", allowsRepeatedMerges: true).0
    }

    private static func start() throws -> (input: Pipe, output: Pipe) {
        let (process, pipes) = (Process(), (input: Pipe(), output: Pipe()))
        process.executableURL = URL(fileURLWithPath: "/usr/bin/python3")
        process.arguments = ["-I", "-c", program]
        (process.standardInput, process.standardOutput) = (pipes.input, pipes.output)
        try process.run()
        let problems: [String] = try exchange(JSONValue(parsing: Array(StackSchema.text.utf8)), pipes)
        try #require(problems == [], "the schema is not valid draft-07")
        return pipes
    }

    private static func exchange(_ json: JSONValue, _ pipes: (input: Pipe, output: Pipe)) throws -> [String] {
        try pipes.input.fileHandleForWriting.write(contentsOf: Data((json.compact + "\n").utf8))
        var line: Data = Data()
        while line.last != UInt8(ascii: "\n") {
            let more: Data = pipes.output.fileHandleForReading.availableData
            try #require(!more.isEmpty, "the validator has ended")
            line += more
        }
        return try JSONDecoder().decode([String].self, from: line)
    }

    /// Aliases and merge keys are resolved, as an editor's parser resolves them.
    private static func json(_ value: Value) -> JSONValue {
        switch value.content {
        case .null: .null
        case .bool(let flag): .bool(flag)
        case .integer(let number): .integer(number)
        case .float(let number): .number(number.isFinite ? "\(number)" : "1e999")
        case .string(let text): .string(text)
        case .list(let items): .array(items.map(json))
        case .map(let entries): JSONValue(entries.map { ($0.key, json($0.value)) })
        }
    }
}
