import APITypes
import SwarmCore
import SwarmModel

/// What is known of a source before the swarm is asked.
struct SourceFacts {
    var source: ProjectSource
    let deployed: DeployedSource?
    /// Nil for a bind mount that needs no look.
    let tree: SourceTree?
    let sign: DataSign?

    var hasContent: Bool { tree?.hasContent == true }
    var isMissing: Bool { tree?.top == nil && !hasContent }
    /// A service that writes to a folder around it can create it.
    var isWritable: Bool {
        source.isWritable || !hasContent && source.uses.contains { !$0.isReadOnly }
            || source.uses.allSatisfy(\.isImplied)
    }
    var looksLikeData: Bool { isWritable && (!hasContent || sign != nil) }

    /// Whether it will not travel as files, as far as the swarm's answer cannot change that.
    var staysOutOfFiles: Bool {
        if let asked = source.asked { return asked != .files }
        switch deployed {
        case .files: return false
        case .volume: return !returnsToFiles
        case .bind(let path): return path == source.path || looksLikeData
        case nil: return looksLikeData
        }
    }

    /// The user has added `:ro` to what was taken for data.
    var returnsToFiles: Bool {
        guard case .volume(let volume) = deployed else { return false }
        return volume.mount.readOnly != true && hasContent && !isWritable
            && source.uses.contains { ContainerPath.normalized($0.target) == volume.mount.mountPoint }
    }

    var isFile: Bool { tree?.top.map { $0.kind == .file } ?? isNamedLikeFile }

    /// Whether the names on both sides are those of a file.
    var isNamedLikeFile: Bool {
        func isFileName(_ path: String) -> Bool {
            let parts: [Substring] = FilePath.lastName(of: path).split(separator: ".", omittingEmptySubsequences: false)
            guard parts.count > 1, let last = parts.last else {
                return parts.first.map { $0.first?.isUppercase == true && $0.hasSuffix("file") } == true
            }
            if parts[0].isEmpty, parts.count == 2 { return ["env", "htpasswd"].contains(last) }
            return last.count <= 7 && last.first?.isLetter == true && !["d", "com", "org", "net", "io"].contains(last)
        }
        return isFileName(source.path) && source.uses.contains { isFileName($0.target) }
    }
}

/// Chooses what a source becomes. A wrong guess must fail loudly, and discard no write.
struct SourceJudge {
    struct Verdict {
        var choice: MountChoice
        var reason: String
        /// For a bind mount: its path, and the node that has it unless all do.
        var path: String?
        var node: String?
        /// For a volume: whether it has data already, and whether the source is a folder of the outer one's.
        var isFilled: Bool = false
        var isSubfolder: Bool = false
    }

    let facts: SourceFacts
    let checkout: Checkout
    let stack: String
    /// The wanted services that use the source.
    let users: [ServiceSpec]
    let report: SourceReport
    let nodes: [Node]

    private var source: ProjectSource { facts.source }

    /// `outer` is the verdict of the nearest source around this one.
    func verdict(inside outer: (source: ProjectSource, verdict: Verdict)?) throws(SwarmError) -> Verdict {
        var verdict: Verdict = try choose(inside: outer)
        guard verdict.choice == .volume else { return verdict }
        verdict.isFilled = report.volumes.contains(source.objectName(in: stack))
        if case .volume = facts.deployed { verdict.isFilled = true }
        // A volume of its own would hide what the outer one has there.
        verdict.isSubfolder = !verdict.isFilled && outer?.verdict.isFilled == true
        verdict.isFilled = verdict.isFilled || verdict.isSubfolder
        return verdict
    }

    private func choose(inside outer: (source: ProjectSource, verdict: Verdict)?) throws(SwarmError) -> Verdict {
        if let asked = source.asked {
            if asked == .files, facts.isMissing { throw missing }
            var verdict = Verdict(choice: asked, reason: "the stack file says so")
            if asked == .bind { verdict.path = source.path }
            return verdict
        }
        if let verdict = try asDeployed() { return verdict }
        guard facts.isWritable || !facts.hasContent else {
            if facts.tree?.top?.kind == .special, let verdict = try onNode("it is a socket or a device") {
                return verdict
            }
            return Verdict(choice: .files, reason: "it is mounted read-only")
        }
        if report.volumes.contains(source.objectName(in: stack)) {
            return Verdict(choice: .volume, reason: "that volume has data from an earlier deployment")
        }
        if let outer, outer.verdict.isFilled, facts.looksLikeData || !facts.hasContent {
            return Verdict(choice: .volume, reason: "it lies in \(outer.source.shown)")
        }
        if let place = report.written.first(where: { $0.path == source.path })
            ?? report.written.first(where: { facts.looksLikeData && source.isSame(asCheckoutOf: $0.path) }),
            nodes.contains(where: { $0.id == place.node })
        {
            return Verdict(choice: .bind, reason: "a task has written there", path: place.path, node: place.node)
        }
        if let outer, let path = outer.verdict.path, facts.looksLikeData || facts.isMissing {
            let own: String = FilePath.join(path, FilePath.relative(source.path, from: outer.source.path))
            return Verdict(
                choice: .bind, reason: "it lies in \(outer.source.shown)", path: own, node: outer.verdict.node)
        }
        return try facts.hasContent ? withContent() : withoutContent()
    }

    private func asDeployed() throws(SwarmError) -> Verdict? {
        let reason: String = "it is deployed that way"
        switch facts.deployed {
        case .files:
            if facts.isMissing { throw missing }
            return Verdict(choice: .files, reason: reason)
        case .volume:
            return facts.returnsToFiles
                ? Verdict(choice: .files, reason: "it is mounted read-only") : Verdict(choice: .volume, reason: reason)
        case .bind(let path):
            if path == source.path || facts.looksLikeData || facts.isMissing {
                return Verdict(choice: .bind, reason: reason, path: path)
            }
            let isWritten: Bool = facts.isWritable && report.written.contains { $0.path == path }
            // The nodes may get each release of the project in a folder of its own.
            if !isWritten, report.present.contains(where: { $0.path == source.path }) {
                return Verdict(choice: .bind, reason: reason, path: source.path)
            }
            let mayExist: Bool = !report.silent.isEmpty || report.present.contains { $0.path == path }
            guard isWritten || facts.isWritable && mayExist else { return nil }
            return Verdict(choice: .bind, reason: reason, path: path)
        case nil: return nil
        }
    }

    private func withoutContent() throws(SwarmError) -> Verdict {
        if let verdict = try onNode("a node has files at that path") { return verdict }
        if facts.isNamedLikeFile, facts.tree?.top?.kind == .folder, facts.tree?.items.count == 1 {
            throw SwarmError(
                .failedPrecondition,
                "\(source.shown) is an empty folder, as Docker makes one for a missing file. Put the file there, "
                    + "or give the mount \(MountChoice.volume.key)")
        }
        guard facts.isMissing else {
            return Verdict(choice: facts.isWritable ? .volume : .files, reason: "it is empty")
        }
        guard facts.isWritable, !source.mustExist, !facts.isFile || Checkout.isCertificateStore(source.name) else {
            throw missing
        }
        return Verdict(choice: .volume, reason: "it does not exist yet")
    }

    private func withContent() throws(SwarmError) -> Verdict {
        guard let tree = facts.tree, let sign = facts.sign ?? imageSign else {
            return Verdict(choice: .files, reason: "it has content, and does not look like data")
        }
        let reason: String = "it " + sign.text
        // A copy of these is as good as the original, and does not depend on the checkout.
        let isMovable: Bool = sign == .ignoredFile || sign != .socket && tree.content.allSatisfy(checkout.isTracked)
        let isOnlyHere: Bool = report.present.allSatisfy {
            $0.path != source.path || $0.sizeBytes == tree.top?.sizeBytes && $0.modified == tree.top?.modified
        }
        let fits: Bool = tree.obstacle == nil && tree.sizeBytes < StackLimits.secretBytesMax
        if !(isMovable && isOnlyHere && fits), let verdict = try onNode(reason) { return verdict }
        guard isMovable || facts.isFile || [.name, .imageVolume, .certificates].contains(sign) else {
            throw SwarmError(
                .failedPrecondition,
                "\(source.shown) looks like data, because \(reason), and no node is known to have it. Move it away to "
                    + "start with an empty volume, copy it into one with \(MountChoice.volume.key), or add `:ro` to "
                    + "send it read-only")
        }
        return Verdict(choice: .volume, reason: reason)
    }

    private var imageSign: DataSign? {
        let isVolume: Bool = source.uses.contains { use in
            let image: String? = users.first { $0.name == use.service }?.taskTemplate.containerSpec?.image
            return !use.isReadOnly && !facts.isFile
                && report.imageVolumes[image ?? ""]?.map(ContainerPath.normalized).contains(
                    ContainerPath.normalized(use.target)) == true
        }
        return isVolume ? .imageVolume : nil
    }

    /// A bind mount on the node that has the path. Nil if none has.
    private func onNode(_ reason: String) throws(SwarmError) -> Verdict? {
        let places: [SourceReport.Place] = report.present.filter { $0.path == source.path }
        let holders: [Node] = nodes.filter { node in places.contains { $0.node == node.id } }
        guard !holders.isEmpty else { return nil }
        func suits(_ node: Node) -> Bool { users.allSatisfy { node.satisfies($0.taskTemplate.placement) } }
        let fitting: [Node] = holders.filter(suits)
        var verdict = Verdict(choice: .bind, reason: reason, path: source.path)
        let isEverywhere: Bool = fitting.count == nodes.count { suits($0) && $0.status.state != "down" }
        if !fitting.isEmpty, isEverywhere, fitting.count == 1 && nodes.count > 1 || places.allSatisfy(\.isShared) {
            return verdict
        }
        if !fitting.isEmpty, isEverywhere, users.contains(where: \.isGlobal) { return verdict }
        verdict.node = (fitting.count == 1 ? fitting.first : fitting.first { $0.id == report.ownNode })?.id
        guard verdict.node == nil else { return verdict }
        let names: String = holders.prefix(10).map(\.displayName).joined(separator: ", ")
        throw SwarmError(
            .failedPrecondition,
            "\(source.path) has files on \(names), and "
                + (fitting.isEmpty ? "its services may not run there" : "only you know which are the right ones")
                + ". Constrain them to the node with the data, or choose with \(MountChoice.bind.key) or `volume`")
    }

    private var missing: SwarmError {
        SwarmError(
            .notFound,
            "\(source.shown) does not exist in this checkout. Create it, or give the mount \(MountChoice.volume.key) "
                + "for an empty volume, or `as: bind` for that path on the nodes")
    }
}
