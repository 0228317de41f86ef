import Testing

@testable import SwarmCLI

@Suite struct SuggestionTests {
    @Test(arguments: [
        ("servcie", "service"), ("stacks", "stack"), ("NODE", "node"), ("quar", "quarantine"), ("pul", "pull"),
        ("deploy", "stack deploy"), ("ls", "service ls"), ("help", "--help"),
    ])
    func `the nearest command is suggested`(typed: String, expected: String) {
        #expect(Suggestion.commands(for: typed, in: SwarmCommand.root, path: "swarmctl") == ["swarmctl " + expected])
    }

    @Test func `a plural that is also a verb gets both suggestions`() {
        let found = Suggestion.commands(for: "services", in: SwarmCommand.root, path: "swarmctl")
        #expect(found == ["swarmctl service", "swarmctl stack services"])
    }

    @Test(arguments: ["", "x", "frobnicate", "服务", "__complet", String(repeating: "service", count: 20)])
    func `a distant word gets no suggestion`(typed: String) {
        #expect(Suggestion.commands(for: typed, in: SwarmCommand.root, path: "swarmctl").isEmpty)
    }

    @Test(arguments: [
        ("--replica=3", "--replicas"), ("-replicas=3", "--replicas"), ("--env", "--env-add"), ("--d", "-d"),
        ("--hlep", "--help"), ("--frobnicate", ""), ("-z", ""),
    ])
    func `the nearest flag is suggested`(typed: String, expected: String) {
        let error = #expect(throws: UsageError.self) { try FlagParser(ServiceFlags.update).parse([typed]) }
        #expect(error?.suggestions.joined() == expected)
    }

    @Test func `the suggestion follows Docker's lines`() {
        let help = CommandHelp(command: ServiceVerbs.command, path: "swarmctl service", columns: 80)
        #expect(help.refusal(unknown: "sl").hasSuffix("more information\n\nDid you mean 'swarmctl service ls'?"))
        #expect(
            help.refusal(UsageError("unknown", suggestions: ["--a", "--b"]))
                == help.refusal(UsageError("unknown")) + "\n\nDid you mean '--a' or '--b'?")
    }
}
