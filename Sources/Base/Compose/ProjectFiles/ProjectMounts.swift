package import APITypes
import SwarmCore
import SwarmModel

/// A project's relative mounts, before the swarm is asked about them. ``MountPlacement`` then turns them into objects.
package struct ProjectMounts {
    let stack: String
    let checkout: Checkout
    /// A folder comes before the sources in it.
    private(set) var facts: [SourceFacts] = []

    /// `state` has the stack's services.
    package init(_ found: MountedCheckout, _ specs: StackSpecs, over state: StackState) {
        (stack, checkout) = (specs.namespace, found.checkout)
        var sources: [ProjectSource] = found.sources
        let containers = Dictionary(specs.services.map { ($0.spec.name, $0.spec.taskTemplate.containerSpec) }) { $1 }
        let targets: [String: Set<String>] = containers.mapValues { Set(($0?.mounts ?? []).map(\.mountPoint)) }
        let deployed = DeployedSources(of: stack, in: state)
        sources += Self.unnamedData(in: sources, below: found.directory, deployed, checkout.folder)
        sources.sort { $0.path < $1.path }
        Self.addImpliedUses(to: &sources, targets: targets)
        for source in sources.reversed() where !source.uses.isEmpty {
            facts.append(look(at: source, deployed[source], targets: targets))
        }
        facts.reverse()
    }

    /// Finds the data in mounted folders that no key names: an ACME store beside settings, and what has a volume.
    private static func unnamedData(
        in sources: [ProjectSource], below directory: String, _ deployed: DeployedSources, _ folder: any ProjectFolder
    ) -> [ProjectSource] {
        let volumes: [String] = deployed.volumes.keys.map { FilePath.join(directory, $0) }
        var taken: Set<String> = Set(sources.map(\.path))
        return sources.filter { $0.asked != .bind }.flatMap { outer -> [ProjectSource] in
            let names: [String] = ((outer.isWritable ? try? folder.names(in: outer.path) : nil) ?? [])
                .filter { !FolderPlaceholder.names.contains($0) }
            let stores: [String] =
                names.allSatisfy(Checkout.isCertificateStore) ? [] : names.filter(Checkout.isCertificateStore)
            let paths: [String] = stores.map { outer.path + "/" + $0 } + volumes.filter(outer.contains)
            return paths.filter { taken.insert($0).inserted }.map {
                ProjectSource(
                    path: $0, relative: FilePath.relative($0, from: directory), position: outer.position,
                    keyPath: outer.keyPath)
            }
        }
    }

    /// A service that mounts a folder also sees the sources in it, unless another of its mounts covers them.
    private static func addImpliedUses(to sources: inout [ProjectSource], targets: [String: Set<String>]) {
        let places = Dictionary(uniqueKeysWithValues: sources.enumerated().map { ($1.path, $0) })
        for index in sources.indices {
            var folder: String = sources[index].path
            while folder != "/" {
                folder = FilePath.parent(of: folder)
                for var use in places[folder].map({ sources[$0].uses }) ?? [] where !use.isImplied {
                    let own: String = ContainerPath.normalized(use.target)
                    use.target = FilePath.join(own, FilePath.relative(sources[index].path, from: folder))
                    use.isImplied = true
                    let isCovered: Bool = targets[use.service, default: []].contains {
                        $0.count > own.count && ContainerPath.isPath(use.target, in: $0)
                    }
                    if !isCovered { sources[index].uses.append(use) }
                }
            }
        }
    }

    /// The sources inside this one have been looked at.
    private func look(at source: ProjectSource, _ deployed: DeployedSource?, targets: [String: Set<String>])
        -> SourceFacts
    {
        var needsLook: Bool = source.asked != .bind
        if case .bind(source.path) = deployed, source.asked == nil { needsLook = false }
        guard needsLook else { return SourceFacts(source: source, deployed: deployed, tree: nil, sign: nil) }
        let covered: [Set<String>] = source.uses.map { use in
            let own: String = ContainerPath.normalized(use.target) + "/"
            return Set(
                targets[use.service, default: []].filter { $0.hasPrefix(own) }.map { String($0.dropFirst(own.count)) })
        }
        let inner: [String] = facts.filter { $0.staysOutOfFiles && source.contains($0.source.path) }
            .map { FilePath.relative($0.source.path, from: source.path) }
        let skipped: Set<String> = covered.dropFirst().reduce(covered[0]) { $0.intersection($1) }.union(inner)
        let tree = SourceTree(of: source, in: checkout.directory, skipping: skipped, checkout.folder)
        var needsSign: Bool = source.asked == nil
        if case .files = deployed { needsSign = false }
        return SourceFacts(
            source: source, deployed: deployed, tree: tree, sign: needsSign ? checkout.sign(of: tree, at: source) : nil)
    }

    /// What the swarm must be asked. It is nil if the deployed services and the stack file decide everything.
    package func query(for specs: StackSpecs) -> SourceQuery? {
        var query = SourceQuery(stack: stack)
        for own in facts where own.tree != nil && own.source.asked != .files {
            switch own.deployed {
            case .volume: continue
            case .files where own.source.asked == nil: continue
            case nil where own.source.asked == nil && !own.isWritable && own.hasContent && own.sign != .socket: continue
            default: break
            }
            // An upload's paths are made up.
            if !checkout.folder.isUpload { query.paths.append(own.source.path) }
            if case .bind(let path) = own.deployed { query.paths.append(path) }
            query.volumes.append(own.source.objectName(in: stack))
            guard own.hasContent, !own.isFile else { continue }
            query.images += specs.services.map(\.spec).filter { spec in
                own.source.uses.contains { $0.service == spec.name }
            }
            .compactMap(\.taskTemplate.containerSpec?.image)
        }
        query.images = query.images.withoutRepeats
        return query.volumes.isEmpty ? nil : query
    }

    /// Whether the choices depend on the swarm's nodes.
    package var hasBinds: Bool { facts.contains { if case .bind = $0.deployed { true } else { false } } }
}

extension Project {
    /// For a swarm that cannot take a project's files: what is wrong with leaving its relative mounts as bind mounts.
    package func problems(ofBinding specs: StackSpecs, because reason: String, isUploaded: Bool) -> [Diagnostic] {
        var problems: [Diagnostic] = []
        let sources: [ProjectSource] = sources(of: specs, errors: &problems).filter { $0.asked != .bind }
        for source in sources where source.asked != nil || isUploaded {
            problems.append(source.error("\(source.shown) cannot follow the stack, because \(reason)"))
        }
        guard problems.isEmpty, let first = sources.first else { return problems }
        let names: String = sources.prefix(StackLimits.listedMax).map(\.shown).joined(separator: ", ")
        return [
            Diagnostic(
                .warning, at: first.position,
                "each node needs its own copy of \(names) below \(directory), because \(reason)")
        ]
    }
}
