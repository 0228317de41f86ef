package import SwarmClient
import SwarmCore

/// How many arguments a verb takes.
package struct ArgumentCount: Sendable {
    var range: ClosedRange<Int>
    /// Whether these flags make the arguments unnecessary.
    var isWaived: @Sendable (ParsedFlags) -> Bool = { _ in false }

    package static let none = ArgumentCount(range: 0...0)
    package static let any = ArgumentCount(range: 0...Int.max)
    package static func exactly(_ count: Int) -> ArgumentCount { ArgumentCount(range: count...count) }
    package static func atLeast(_ count: Int) -> ArgumentCount { ArgumentCount(range: count...Int.max) }
    package static func atMost(_ count: Int) -> ArgumentCount { ArgumentCount(range: 0...count) }
    package static func between(_ range: ClosedRange<Int>) -> ArgumentCount { ArgumentCount(range: range) }

    /// What is wrong with a number of arguments; nil when nothing is.
    package func complaint(_ count: Int) -> String? {
        guard !range.contains(count) else { return nil }
        func arguments(_ count: Int) -> String { "\(count) argument\(count == 1 ? "" : "s")" }
        if range.upperBound == 0 { return "accepts no arguments" }
        if range.lowerBound == range.upperBound { return "requires \(arguments(range.lowerBound))" }
        if range.upperBound == Int.max { return "requires at least \(arguments(range.lowerBound))" }
        if range.lowerBound == 0 { return "requires at most \(arguments(range.upperBound))" }
        return "requires at least \(range.lowerBound) and at most \(arguments(range.upperBound))"
    }
}

/// A verb, or a noun with verbs under it.
package struct Command: Sendable {
    package typealias Action = @Sendable (Invocation) async throws -> Void

    package var name: String
    package var aliases: [String] = []
    package var summary: String
    /// What follows the name in the usage line.
    package var usage: String
    package var arguments: ArgumentCount
    /// Made on demand, because a run of the program needs those of one command only.
    package var flags: [Flag] {
        get { makeFlags() }
        set { makeFlags = { newValue } }
    }
    private var makeFlags: @Sendable () -> [Flag]
    /// Whether flags may follow the first argument.
    package var isInterspersed = true
    package var isHidden = false
    /// False for a verb that never uses the invocation's client.
    package var usesDaemon = true
    /// False for a verb whose client does not send the token that `auth login` saved.
    package var usesSession = true
    /// The names that completion proposes for its arguments; nil leaves it to the usage line.
    package private(set) var offers: Noun?
    package var children: [Command] = []
    package var action: Action?

    package init(
        _ name: String, _ summary: String, usage: String = "[OPTIONS]", arguments: ArgumentCount = .none,
        flags: @autoclosure @escaping @Sendable () -> [Flag] = [], action: @escaping Action
    ) {
        (self.name, self.summary, self.usage) = (name, summary, usage)
        (self.arguments, self.action) = (arguments, action)
        makeFlags = flags
    }

    package init(_ name: String, _ summary: String, children: [Command]) {
        (self.name, self.summary, self.children) = (name, summary, children)
        (usage, arguments) = ("COMMAND", .any)
        makeFlags = { [] }
    }

    package func aliased(_ names: String...) -> Command { with { $0.aliases += names } }
    package func hidden() -> Command { with { $0.isHidden = true } }
    package func withoutDaemon() -> Command { with { $0.usesDaemon = false } }
    package func withoutSession() -> Command { with { $0.usesSession = false } }
    package func offering(_ noun: Noun) -> Command { with { $0.offers = noun } }
    /// Flags end at the first argument, which begins a command line of its own.
    package func endingFlagsAtArguments() -> Command { with { $0.isInterspersed = false } }
    /// The same verb in another place, where its other names would mean something else.
    package func named(_ name: String) -> Command { with { $0.name = name }.with { $0.aliases = [] } }

    private func with(_ change: (inout Command) -> Void) -> Command {
        var command = self
        change(&command)
        return command
    }

    func child(_ name: String) -> Command? { children.first { $0.name == name || $0.aliases.contains(name) } }
}

/// One run of a verb: its words and the world around it.
package struct Invocation: Sendable {
    /// As the user names it: `swarmctl service create`.
    package var path: String
    package var flags: ParsedFlags
    package var arguments: [String]
    package var client: EngineClient
    package var console: Console
    package var environment: [String: String]
    /// The flags before the verb.
    package var globals = ParsedFlags()
    /// The texts that the executable embeds for `stack init`, by their path under `Compose/`.
    package var templateFiles: @Sendable () -> [String: String] = { [:] }
    /// Set if a manager runs the verb for a caller.
    var hosted: HostedInput?

    package func flag(_ name: String) -> String? { flags.text(name) }
    package func isOn(_ name: String) -> Bool { flags.isOn(name) }
    package func list(_ name: String) -> [String] { flags.list(name) }

    /// `--filter` values as pairs.
    package var filters: [(key: String, value: String)] {
        list("filter").map { text in
            let (key, value) = text.keyAndValue
            return (key: key.trimmed.lowercased(), value: (value ?? "").trimmed)
        }
    }
}

/// How a run ends when not with success.
package struct CommandFailure: Error, Sendable, Equatable {
    /// Nothing is printed when empty: everything was said already.
    package var message: String
    package var status: Int32

    package init(_ message: String, status: Int32 = 1) { (self.message, self.status) = (message, status) }

    /// A command line that cannot be understood.
    package static let usageStatus: Int32 = 125
    /// A template that cannot be read.
    package static let templateStatus: Int32 = 64
}

extension SwarmError {
    /// Whether nothing answered at all.
    var isUnreachable: Bool { if case .unreachable = reason { true } else { false } }
}

/// A verb that, called in this way, only shows how it is called.
struct HelpRequest: Error {}

/// Does the same to each argument, prints each that worked, and fails with all complaints at the end.
package func forEachArgument(
    _ invocation: Invocation, _ body: (String) async throws -> String?
) async throws {
    var complaints: [String] = []
    for argument in invocation.arguments {
        do {
            if let line = try await body(argument) { invocation.console.print(line) }
        } catch let error as CommandFailure {
            complaints.append(error.message)
        } catch let error as SwarmError {
            complaints.append(error.description)
        }
    }
    guard complaints.isEmpty else { throw CommandFailure(complaints.joined(separator: "\n")) }
}
