import SwarmModel
import Testing

@testable import Simulation

@Suite(.enabled(if: SchemaValidator.isInstalled, SchemaValidator.reason)) struct DrawnSchemaTests {
    @Test func `the schema accepts the drawn files`() throws {
        let problems: [[String]] = Seeds.play(try Seeds.chosen()) { _, change in
            try SchemaValidator.problems(change.first.text) + SchemaValidator.problems(change.second.text)
        }
        #expect(!problems.isEmpty && problems.flatMap { $0 } == [])
    }

    @Test func `the schema accepts the simulator's values of every option, in each spelling`() throws {
        for (key, generator) in OptionGenerator.all {
            for value in generator.values {
                let (label, text) = (ServiceOptionTable.prefix + key, value.replacing("'", with: "''"))
                let nested: String = key.split(separator: ".").reversed().reduce("'\(text)'") { "{\($1): \($0)}" }
                let file: String = """
                    services:
                      a: {deploy: {labels: {\(label): '\(text)'}}}
                      b: {deploy: {labels: ['\(label)=\(text)']}}
                      c: {x-swarmd: {\(key): '\(text)'}}
                      d: {x-swarmd: \(nested)}
                    """
                #expect(try SchemaValidator.problems(file) == [])
            }
        }
    }
}
