import BuildPlanning
import SwarmCore
import SwarmModel

/// Asks buildx whether its policies allow each source of a build: the built-in one, `Dockerfile.rego` and `--policy`.
///
/// The client evaluates them and is told only a source's name. A policy that needs more stops the build.
struct ClientPolicy: Sendable {
    let session: ClientSession
    let architecture: String

    func check(_ source: WireSource) async throws(SwarmError) {
        let question = WirePolicyQuestion.with {
            ($0.platform.os, $0.platform.architecture, $0.subject.source) = ("linux", architecture, source)
        }
        try Self.accept(try await session.decision(on: question), about: source)
    }

    /// Throws unless the answer allows the source as it is.
    static func accept(_ answer: WirePolicyAnswer?, about source: WireSource) throws(SwarmError) {
        let remedy = "Use a builder of your own (docker buildx create), or --policy disabled=true"
        guard let answer, answer.hasDecision else {
            throw SolveTranslation.refusal(
                "a policy that reads more of \(source.shown) than its name, such as its digest or signatures", remedy)
        }
        switch answer.decision.action {
        case .allow: return
        case .deny:
            let reasons = answer.decision.reasons.prefix(8).map(\.name)
            throw SwarmError(
                .permissionDenied,
                (["cannot build: the client's policy does not allow \(source.shown)"] + reasons).joined(separator: ": ")
            )
        case .convert, .UNRECOGNIZED: throw SolveTranslation.refusal("a policy that replaces \(source.shown)", remedy)
        }
    }
}

/// Sources have the names that BuildKit gives them.
extension WireSource {
    static func folder(_ name: String) -> Self { .with { $0.identifier = "local://" + name } }

    static func download(_ url: String) -> Self { .with { $0.identifier = url } }

    static func image(_ name: String) -> Self {
        let full = ImageReference(name).map { reference in
            let tag = reference.tag ?? (reference.digest == nil ? "latest" : nil)
            return reference.domain + "/" + reference.path + (tag.map { ":" + $0 } ?? "")
                + (reference.digest.map { "@" + $0 } ?? "")
        }
        return .with { $0.identifier = "docker-image://" + (full ?? name) }
    }

    static func repository(_ source: GitSource) -> Self {
        let reference = source.reference == "HEAD" ? "" : source.reference
        let fragment = reference + (source.folder.isEmpty ? "" : ":" + source.folder)
        return .with {
            $0.identifier = "git" + source.shown.drop { $0 != ":" } + (fragment.isEmpty ? "" : "#" + fragment)
            $0.attributes = ["git.fullurl": source.url]
        }
    }

    /// The name without a URL's password and query.
    fileprivate var shown: String {
        guard identifier.hasPrefix("http") else { return identifier }
        let parts = identifier.prefix { $0 != "?" }.split(separator: "/", maxSplits: 2)
        guard parts.count > 1 else { return identifier }
        return parts[0] + "//" + (parts[1].split(separator: "@").suffix(1) + parts[2...]).joined(separator: "/")
    }
}
