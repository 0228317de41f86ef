import SwarmCore

/// One instruction of a Dockerfile, before its variables are expanded.
struct Instruction: Sendable, Equatable {
    /// The flags that each instruction takes. Those that end in `=` need a value.
    private static let knownFlags: [String: Set<String>] = [
        "ADD": ["chown=", "chmod=", "exclude=", "link", "checksum=", "keep-git-dir", "unpack"],
        "COPY": ["chown=", "chmod=", "exclude=", "link", "from=", "parents"],
        "FROM": ["platform="], "RUN": ["mount=", "network=", "security=", "device="],
        "HEALTHCHECK": ["interval=", "timeout=", "start-period=", "start-interval=", "retries="],
        "ARG": [], "CMD": [], "ENTRYPOINT": [], "ENV": [], "EXPOSE": [], "LABEL": [], "MAINTAINER": [], "ONBUILD": [],
        "SHELL": [], "STOPSIGNAL": [], "USER": [], "VOLUME": [], "WORKDIR": [],
    ]
    private static let repeatableFlags: Set<String> = ["mount", "exclude", "device"]

    var line: Int
    /// In upper case.
    let keyword: String
    /// The whole instruction on one line, without its here-documents.
    let text: String
    /// The values of the leading `--name=value` words, by name.
    private(set) var flags: [String: [String]] = [:]
    private(set) var arguments: String = ""
    var heredocs: [Heredoc] = []
    /// Whether it comes from an `ONBUILD` of the stage's base.
    var isTrigger: Bool = false

    init(_ written: String, line: Int, escape: Unicode.Scalar) throws(SwarmError) {
        let (first, others) = written.firstField
        (self.line, keyword, text) = (line, first.uppercased(), first.uppercased() + " " + others)
        guard let known = Self.knownFlags[keyword] else {
            throw .invalid("Dockerfile line \(line): unknown instruction: \(keyword.prefix(40))")
        }
        var rest = others.scalars
        while rest.drop(while: \.isSpace).starts(with: ["-", "-"]), let word = rest.takeWord(escape: escape)?.plain,
            word != "--"
        {
            let (name, value) = word.scalars.dropFirst(2).string.assignment
            guard known.contains(name) || known.contains(name + "=") else {
                throw refusal("unknown flag --\(name.prefix(40))")
            }
            guard value != nil || known.contains(name) else { throw refusal("write --\(name)=VALUE") }
            guard flags[name] == nil || Self.repeatableFlags.contains(name) else {
                throw refusal("the flag --\(name) is given twice")
            }
            flags[name, default: []].append(value ?? "true")
        }
        arguments = rest.string.trimmed
        guard !arguments.isEmpty else { throw refusal("it needs an argument") }
        guard !written.utf8.contains(0) else { throw refusal("it contains a NUL character") }
    }

    func flag(_ name: String) -> String? { flags[name]?.last }

    func refusal(_ reason: String, _ code: SwarmError.Code = .invalidArgument) -> SwarmError {
        SwarmError(code, "Dockerfile line \(line): \(isTrigger ? "the base's ONBUILD " : "")\(keyword): \(reason)")
    }

    /// Adds the line to an error of `body`.
    func checking<Value>(_ body: () throws(SwarmError) -> Value) throws(SwarmError) -> Value {
        do { return try body() } catch { throw refusal(error.description, error.code) }
    }

    /// What an `ONBUILD` stores in the image.
    var trigger: String { arguments + heredocs.map(\.written).joined() }
}
