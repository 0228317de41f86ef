/// Reads a container's command line for the database server that it starts.
package struct DatabaseCommand {
    package enum Role: Equatable {
        case server(Database)
        /// It starts whatever the image is for: it is empty, has only options, or names a start script.
        case starter
        /// It runs a client, a backup or an idle loop.
        case tool
        case unknown
    }

    /// Each wrapper costs a level of recursion, so only so many words of a command count.
    private static let maximumWords: Int = 64
    private static let shells: Set<String> = ["sh", "bash", "ash", "dash"]
    /// These run the rest of the line.
    private static let wrappers: Set<String> = [
        "exec", "env", "tini", "dumb-init", "nice", "numactl", "then", "else", "do",
    ]
    /// These take a user's name first.
    private static let userSwitches: Set<String> = ["gosu", "su-exec"]
    private static let startWords: Set<Substring> = ["start", "startup", "run", "launch", "serve", "server"]

    private let words: [String]

    package init(_ words: [String]) { self.words = words }

    package var role: Role { Self.role(of: words.prefix(Self.maximumWords)) }

    var isShell: Bool { words.first?.split(separator: "/").last.map { Self.shells.contains(String($0)) } == true }

    /// Redis's program has a mode in which it keeps no data.
    package var isSentinel: Bool { allWords.contains("--sentinel") }

    /// The last value that one of the options has, also in a shell's script.
    func value(ofAny options: [String]) -> String? {
        let all: [String] = allWords
        return all.indices.reversed().lazy.compactMap { index -> String? in
            if options.contains(all[index]) { return all.dropFirst(index + 1).first }
            let option: String? = options.first { all[index].hasPrefix($0 + "=") }
            return option.map { String(all[index].dropFirst($0.count + 1)) }
        }.first
    }

    private var allWords: [String] { words.flatMap(Self.commands).flatMap { $0 } }

    private static func role(of line: ArraySlice<String>) -> Role {
        guard let first = line.first, !first.hasPrefix("-") else { return .starter }
        let name: String = first.split(separator: "/").last.map(String.init) ?? first
        let rest: ArraySlice<String> = line.dropFirst()
        if let server = Database(program: name) { return role(of: server, named: name, arguments: rest) }
        if shells.contains(name) { return role(ofShellWith: rest) }
        if userSwitches.contains(name) { return role(of: rest.dropFirst()) }
        if wrappers.contains(name) || first.contains("=") {
            let wrapped: ArraySlice<String> = rest.drop { $0.hasPrefix("-") }
            return wrapped.isEmpty ? .unknown : role(of: wrapped)
        }
        if Database.toolPrograms.contains(name) || Database.namesTool(name) { return .tool }
        if name.contains("entrypoint") { return role(of: rest) }
        // Redis's image takes the path of a configuration file as its command.
        let isStarter: Bool =
            name.hasSuffix(".conf") || name.split { !$0.isLetter }.contains(where: startWords.contains)
        return isStarter ? .starter : .unknown
    }

    private static func role(of server: Database, named name: String, arguments: ArraySlice<String>) -> Role {
        if arguments.contains(where: ["--sentinel", "--version", "--help"].contains) { return .tool }
        // Other programs take these two names as a subcommand, and etcd has subcommands that keep no data.
        let hasSubcommand: Bool = ["postgres", "etcd"].contains(name) && arguments.first?.hasPrefix("-") == false
        return hasSubcommand ? .unknown : .server(server)
    }

    private static func role(ofShellWith arguments: ArraySlice<String>) -> Role {
        let isInline: (String) -> Bool = { $0.hasPrefix("-") && !$0.hasPrefix("--") && $0.contains("c") }
        guard let flag = arguments.firstIndex(where: isInline), arguments.first?.hasPrefix("-") == true else {
            let script: ArraySlice<String> = arguments.drop { $0.hasPrefix("-") }
            return script.isEmpty ? .tool : role(of: script)
        }
        let script: String = arguments[(flag + 1)...].first { !$0.hasPrefix("-") } ?? ""
        // Splitting has removed the quotes, so an inner shell's script is no longer one word.
        let roles: [Role] = commands(in: script).filter { $0.first?.hasPrefix("-") == false }.map { command in
            role(of: shells.contains(command[0]) ? command.dropFirst().drop { $0.hasPrefix("-") } : command[...])
        }
        if let server = roles.last(where: { if case .server = $0 { true } else { false } }) { return server }
        // A script often waits with a tool, and starts its server last.
        return roles.last == .starter ? .starter : roles.contains(.tool) ? .tool : .unknown
    }

    /// The words of each simple command in a script, without quotes.
    private static func commands(in script: String) -> [[String]] {
        script.replacing("\\\n", with: " ").split { ";&|()\n".contains($0) }.map { command in
            command.split(whereSeparator: \.isWhitespace).prefix(maximumWords).map { word in
                String(word.filter { !"\"'".contains($0) })
            }
        }
    }
}
