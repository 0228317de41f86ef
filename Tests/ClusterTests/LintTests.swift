import Foundation
import Testing

/// `Scripts/lint` in a small repository, whose release has one JavaScript file that would fail both checks.
@Suite struct LintTests {
    private static let good = """
        import { twice } from "./old.js";

        export class Counter {
          #counts = [1, 2];
          #last() { return this.#counts.toSorted().at(-1) ?? 0; }
          #next() { return this.#last() + 1; }
          /** @param {{step?: number}} [options] @returns {number} */
          count(options) { return twice(options?.step ?? this.#next()); }
        }
        """
    private static let untyped = "export function same(value) { return value; }"

    private func lint(_ files: [String: String]) throws -> Scenario.Result {
        let root = URL(filePath: #filePath).appending(path: "../../..").standardized.path
        let writes = files.map { "cat >\($0.key) <<'END'\n\($0.value)\nEND" }.joined(separator: "\n")
        return try ScenarioTests().run(
            """
            set -e
            cd "$(mktemp -d)" && trap 'rm -rf "$PWD"' EXIT
            mkdir Scripts Sources Tests
            cp -r '\(root)'/Scripts/{lint,lint.d,lib.d} Scripts
            cp '\(root)/.eslintrc.json' .
            printf '%s\\n' 'var unused = missing;' '/** @param {number} count */' \\
              'export function twice(count) { return 2 * count; }' >Sources/old.js
            git init --quiet && git add .
            echo "released_commit=$(git write-tree) releases[0.5]=$(git write-tree)" >>Scripts/lib.d/common.sh
            \(writes)
            Scripts/lint
            Scripts/lint ./Sources/old.js
            """, timeLimitSeconds: 300)
    }

    @Test func `a good file may import an exempt one, and a test needs no types`() throws {
        let result = try lint(["Sources/new.js": Self.good, "Tests/new.js": Self.untyped])
        #expect(result.passed && result.output.contains(" 2 JavaScript "), "\(result.output)")
    }

    @Test func `the linter finds a mistake in a test`() throws {
        let result = try lint(["Tests/new.js": "export const value = missing;"])
        #expect(!result.passed && result.output.contains("failed: eslint."), "\(result.output)")
        #expect(result.output.contains("no-undef"))
    }

    @Test func `the type check finds a missing type, and a wrong call of an exempt file`() throws {
        let call = #"import { twice } from "./old.js"; twice("one");"#
        let result = try lint(["Sources/untyped.js": Self.untyped, "Sources/call.js": call])
        #expect(!result.passed && result.output.contains("failed: tsc."), "\(result.output)")
        #expect(result.output.contains("Sources/untyped.js(1,") && result.output.contains("Sources/call.js(1,"))
        #expect(!result.output.contains("Sources/old.js("))
    }
}
