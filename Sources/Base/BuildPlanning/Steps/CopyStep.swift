import SwarmCore
import SwarmModel

/// A `COPY` or `ADD` instruction. Its encoding is part of its key in the cache.
package struct CopyStep: Sendable, Encodable {
    package enum Item: Sendable, Equatable, Encodable {
        /// Absolute, and perhaps with wildcards. With `--parents`, `only` is a pattern for what is copied from there.
        case files(path: String, only: String?)
        case download(url: String, name: String)
        case repository(GitSource)
        case document(name: String, content: String)
    }

    /// `from` is left out, since only the content of the files counts.
    private enum CodingKeys: CodingKey {
        case items, destination, isIntoFolder, owner, mode, excluded, checksum, unpacks, keepsGitFolder, isLinked
    }

    private static let checksumLengths: [Substring: Int] = ["sha256": 64, "sha384": 96, "sha512": 128]

    /// Nil for the context.
    package let from: BuildPlan.Source?
    package private(set) var items: [Item] = []
    package let destination: String
    /// Whether the destination is a folder even if it does not exist yet.
    package let isIntoFolder: Bool
    /// `USER[:GROUP]`, or empty to keep the owners.
    package let owner: String
    package let mode: FileMode?
    package let excluded: [String]
    /// Of the only item: a download's digest, or the start of a commit's ID. May be empty.
    package let checksum: String
    /// Nil for `ADD`'s default, which unpacks local archives and not downloads.
    package let unpacks: Bool?
    package let keepsGitFolder: Bool
    /// `--link`: the files go into an empty layer, which then covers what the stage has.
    package let isLinked: Bool

    init(_ instruction: Instruction, in stage: StageReader) throws(SwarmError) {
        func expanded(_ flag: String) throws(SwarmError) -> String {
            try stage.expansion.expand(instruction.flag(flag) ?? "")
        }
        func isOn(_ flag: String) throws(SwarmError) -> Bool? { try instruction.flag(flag)?.boolean("--" + flag) }
        var words = try instruction.arguments.jsonList() ?? Heredoc.joiningMarkers(instruction.arguments.fields)
        guard let last = words.popLast(), !words.isEmpty, !instruction.heredocs.contains(where: { $0.marker == last })
        else { throw .invalid("it needs a source and then a destination") }
        let written = try stage.expansion.expand(last)
        destination = stage.absolute(written)
        isIntoFolder = ["", "."].contains(written) || written.hasSuffix("/") || written.hasSuffix("/.")
        from = try stage.source(instruction.flag("from"))
        (owner, checksum, excluded) = (
            try expanded("chown"), try expanded("checksum"), instruction.flags["exclude"] ?? []
        )
        mode = try expanded("chmod").isEmpty ? nil : FileMode(expanded("chmod"))
        unpacks = instruction.keyword == "ADD" ? try isOn("unpack") : false
        keepsGitFolder = try isOn("keep-git-dir") ?? false
        // BuildKit ignores the flag beside `--chmod`.
        isLinked = try isOn("link") == true && instruction.flag("chmod") == nil
        for word in words where !instruction.heredocs.contains(where: { $0.marker == word }) {
            let item = try Self.item(stage.expansion.expand(word), keepsParents: isOn("parents") ?? false)
            if case .files = item {} else if instruction.keyword == "COPY" { throw .invalid("for an address, use ADD") }
            items.append(item)
        }
        for document in instruction.heredocs {
            let content = document.isQuoted ? document.content : try stage.expansion.expandDocument(document.content)
            items.append(.document(name: ContainerPath.normalized(document.name).lastComponent, content: content))
        }
        if !checksum.isEmpty { try checkChecksum() }
    }

    private static func item(_ source: String, keepsParents: Bool) throws(SwarmError) -> Item {
        let isWeb = URLParts(source).isWeb
        let address = source.prefix { $0 != "#" && $0 != "?" }
        if isWeb && address.hasSuffix(".git") || source.hasPrefix("git://") || source.hasPrefix("ssh://")
            || source.hasPrefix("git@") && source.contains(":")
        {
            guard source.dropFirst(address.count).first != "?" else {
                throw .invalid("a git address cannot have a query: write URL#REF:FOLDER")
            }
            return .repository(try GitSource(source))
        }
        if isWeb {
            let path = address.split(separator: "/").dropFirst(2).joined(separator: "/")
            let decoded = String(decoding: path.percentDecodedBytes.filter { $0 != 0 }, as: UTF8.self)
            let name = ContainerPath.normalized(decoded).lastComponent
            return .download(url: source, name: name.isEmpty ? "__unnamed__" : name)
        }
        guard keepsParents else { return .files(path: ContainerPath.normalized(source), only: nil) }
        let pivot = source.firstRange(of: "/./") ?? source.startIndex..<source.startIndex
        let pattern = ContainerPath.normalized(String(source[pivot.upperBound...]))
        let path = ContainerPath.normalized(String(source[..<pivot.lowerBound]))
        return .files(path: path, only: pattern == "/" ? nil : pattern)
    }

    private func checkChecksum() throws(SwarmError) {
        let parts = checksum.split(separator: ":", maxSplits: 1)
        let isHexadecimal = parts.last?.allSatisfy { $0.isASCII && $0.isHexDigit && !$0.isUppercase } ?? false
        switch items.count == 1 ? items.first : nil {
        case .download:
            guard parts.count == 2, isHexadecimal, Self.checksumLengths[parts[0]] == parts[1].count else {
                throw .invalid("--checksum must be sha256:, sha384: or sha512: and the digest in lower case")
            }
        case .repository:
            guard parts.count == 1, isHexadecimal else { throw .invalid("--checksum must be the commit's ID") }
        default: throw .invalid("--checksum needs exactly one source, at an HTTP or git address")
        }
    }
}
