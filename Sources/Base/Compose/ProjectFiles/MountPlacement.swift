package import APITypes
import SwarmCore
package import SwarmModel

/// Gives a stack's services the configs, secrets, volumes and bind mounts that stand for their relative mounts.
package struct MountPlacement {
    /// What a plan says of one mount.
    package struct Choice: Sendable, Equatable, Encodable {
        package var service: String
        package var source: String
        package var target: String
        package var choice: MountChoice
        package var reason: String
        /// The name of the config, secret or volume, or the path on the nodes.
        package var object: String
        /// Whether the deployed services have another choice, or none.
        package var isNew: Bool
        /// Whether the mount lacks `:ro`, and no key has made the choice.
        var isWritable: Bool

        enum CodingKeys: String, CodingKey {
            case service = "Service", source = "Source", target = "Target", choice = "As", reason = "Reason"
            case object = "Object"
        }

        package var line: String {
            let result: String =
                switch choice {
                case .files: "is sent with the stack as read-only files"
                case .volume: "is the volume \(object)"
                case .bind: "is a bind mount of \(object)"
                }
            let remedy: String =
                switch choice {
                case .files where isWritable: ". If tasks write there, give it \(MountChoice.volume.key)"
                case .bind where !isNew: ". \(MountChoice.files.key) or `{as: volume}` converts it"
                default: ""
                }
            return "Mount \(source) at \(target) of \(service) \(result), because \(reason)" + remedy
        }
    }

    /// This checkout has content for a volume that is filled already. It is an edit unless the secret holds it.
    package struct SeedCheck: Sendable {
        package var secret: ObjectID?
        /// The data in Base64, as checkouts with each usual umask would send it. None if no secret could hold it.
        package var forms: [String]
        /// An error or a warning about the edit.
        package var complaint: Diagnostic
    }

    package private(set) var specs: StackSpecs
    package private(set) var choices: [Choice] = []
    package private(set) var seedChecks: [SeedCheck] = []
    package private(set) var warnings: [String] = []
    private let mounts: ProjectMounts
    private let state: StackState
    private let report: SourceReport
    private let nodes: [Node]
    private let digest: ([UInt8]) -> String
    private let places: [String: Int]
    /// By the source's path.
    private var volumes: [String: ProjectVolumeMount] = [:]

    /// `digest` is a cryptographic hash.
    package init(
        _ mounts: ProjectMounts, in specs: StackSpecs, over state: StackState, report: SourceReport, nodes: [Node],
        digest: @escaping ([UInt8]) -> String
    ) throws(StackFileErrors) {
        self.digest = digest
        (self.mounts, self.specs, self.state, self.report, self.nodes) = (mounts, specs, state, report, nodes)
        places = Dictionary(specs.services.enumerated().map { ($1.spec.name, $0) }) { first, _ in first }
        var verdicts: [(source: ProjectSource, verdict: SourceJudge.Verdict)] = []
        var errors: [Diagnostic] = []
        for facts in mounts.facts {
            let users: [ServiceSpec] = facts.source.uses.compactMap { places[$0.service] }.map {
                self.specs.services[$0].spec
            }
            let judge = SourceJudge(
                facts: facts, checkout: mounts.checkout, stack: mounts.stack, users: users, report: report, nodes: nodes
            )
            let outer = verdicts.last { $0.source.contains(facts.source.path) }
            do throws(SwarmError) {
                let verdict: SourceJudge.Verdict = try judge.verdict(inside: outer)
                verdicts.append((facts.source, verdict))
                try place(facts, verdict, inside: outer?.source.path, isInBind: outer?.verdict.choice == .bind)
            } catch { errors.append(facts.source.error(error.message)) }
        }
        guard errors.isEmpty else { throw StackFileErrors(errors) }
        self.specs.secrets.sort { $0.name < $1.name }
        self.specs.configs.sort { $0.name < $1.name }
    }

    /// `outer` is the path of the nearest source around this one.
    private mutating func place(
        _ facts: SourceFacts, _ verdict: SourceJudge.Verdict, inside outer: String?, isInBind: Bool
    ) throws(SwarmError) {
        let name: String = facts.source.objectName(in: mounts.stack)
        let around: ProjectVolumeMount? = outer.flatMap { volumes[$0] }
        var volume: ProjectVolumeMount?
        if verdict.isSubfolder, let outer, let around {
            volume = around.subfolder(FilePath.relative(facts.source.path, from: outer))
            noteEdit(of: facts, seed: nil, volume: around.mount.source ?? name)
        } else if verdict.choice == .volume {
            volume = try self.volume(for: facts, named: name)
        }
        volumes[facts.source.path] = volume
        // The mount of the folder around it shows the same.
        let isInOuter: Bool =
            switch verdict.choice {
            case .files: !facts.staysOutOfFiles || around != nil || isInBind
            case .volume: volume?.mount.source == around?.mount.source
            case .bind: isInBind
            }
        let uses: [ProjectSource.Use] = facts.source.uses.filter { !$0.isImplied || !isInOuter }
        guard !uses.isEmpty else { return }
        var object: String = volume?.mount.source ?? name
        switch verdict.choice {
        case .files: try send(facts, as: name, to: uses)
        case .volume:
            for use in uses { edit(use) { volume?.put(at: use.target, isReadOnly: use.isReadOnly, in: &$0) } }
        case .bind:
            let path: String = verdict.path ?? facts.source.path
            guard !mounts.checkout.folder.isUpload || !FilePath.isInside(path, mounts.checkout.directory) else {
                throw SwarmError(
                    .invalidArgument, "an uploaded stack has no folder to bind: write the path on the nodes")
            }
            let hosts: Set<String> = Set(
                uses.compactMap { bind(path, for: $0, of: facts, on: verdict.node, creates: isInBind) })
            if path != facts.source.path, facts.hasContent, !facts.looksLikeData {
                warnings.append(
                    "\(facts.source.shown) of this checkout is not used, because it is deployed as a bind "
                        + "mount of \(path), which tasks may write to. \(MountChoice.files.key) sends it instead")
            }
            object = path + (hosts.isEmpty ? "" : " on " + hosts.sorted().joined(separator: ", "))
        }
        let isNew: Bool =
            switch (facts.deployed, verdict.choice) {
            case (.files, .files), (.volume, .volume), (.bind, .bind): false
            default: true
            }
        choices += uses.map {
            Choice(
                service: $0.service, source: facts.source.shown, target: $0.target, choice: verdict.choice,
                reason: verdict.reason, object: object, isNew: isNew,
                isWritable: !$0.isReadOnly && facts.source.asked == nil)
        }
    }

    private mutating func edit(_ use: ProjectSource.Use, _ change: (inout ContainerSpec) -> Void) {
        guard let index = places[use.service], var container = specs.services[index].spec.taskTemplate.containerSpec
        else { return }
        change(&container)
        specs.services[index].spec.taskTemplate.containerSpec = container
    }

    // MARK: Files

    private func packer(_ facts: SourceFacts) -> SourcePacker? {
        facts.tree.map { SourcePacker(source: facts.source, tree: $0, checkout: mounts.checkout) }
    }

    private func labels(_ source: ProjectSource) -> [String: String] {
        [StackLabel.namespace: mounts.stack, StackLabel.projectPath: source.relative]
    }

    private mutating func send(_ facts: SourceFacts, as name: String, to uses: [ProjectSource.Use]) throws(SwarmError) {
        var labels: [String: String] = labels(facts.source)
        if facts.source.isWritable, facts.source.asked == nil { labels[StackLabel.askedWritable] = "true" }
        for use in uses { edit(use) { $0.replaceMount(at: use.target, with: nil) } }
        for parcel in try packer(facts)?.files() ?? [] {
            try add(parcel, named: name, labels: labels)
            let (config, secret): (String?, String?) = parcel.isSecret ? (nil, name) : (name, nil)
            for use in uses {
                edit(use) { $0.refer(at: use.target, config: config, secret: secret, mode: parcel.plainMode ?? 0o444) }
            }
        }
    }

    private mutating func add(_ parcel: SourceParcel, named name: String, labels: [String: String]) throws(SwarmError) {
        let taken: [String] = parcel.isSecret ? specs.secrets.map(\.name) : specs.configs.map(\.name)
        guard !taken.contains(name) else { throw Self.conflict(name) }
        do { try NameRule.checkFile(name) } catch {
            throw SwarmError(.invalidArgument, "the stack's name is too long for an object that holds it: shorten it")
        }
        let driver: Driver? = parcel.plainMode == nil ? .archive : nil
        guard !parcel.isSecret else {
            return specs.secrets.append(
                SecretSpec(name: name, labels: labels, data: Base64.string(parcel.bytes), templating: driver))
        }
        var spec = ConfigSpec(name: name, labels: labels, templating: driver)
        if driver != nil { spec.labels?[StackLabel.digest] = digest(parcel.bytes) }
        let isStored: Bool =
            driver != nil
            && StackVersions.configs(of: name, mounts.stack, state).contains { spec.hasContent(of: $0.spec) }
        if !isStored { spec.data = Base64.string(parcel.bytes) }
        specs.configs.append(spec)
    }

    private static func conflict(_ name: String) -> SwarmError {
        SwarmError(.conflict, "its object would be \(name), which the stack files define too: rename that one")
    }

    // MARK: Volumes

    private mutating func volume(for facts: SourceFacts, named name: String) throws(SwarmError) -> ProjectVolumeMount {
        if case .volume(let deployed) = facts.deployed {
            noteEdit(of: facts, seed: state.secrets.first { $0.spec.name == deployed.seedSecret }, volume: name)
            return deployed
        }
        let others: [Mount] = specs.services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }
        guard !others.contains(where: { $0.source == name }) else { throw Self.conflict(name) }
        var volume = ProjectVolumeMount(mount: Mount(type: "volume", source: name))
        volume.mount.volumeOptions = VolumeOptions(
            noCopy: true, labels: labels(facts.source), subpath: facts.isFile ? facts.source.name : nil)
        if report.volumes.contains(name) {
            let seed: Secret? = StackVersions.secrets(of: name, mounts.stack, state).last {
                $0.spec.templating == .archive
            }
            noteEdit(of: facts, seed: seed, volume: name)
            volume.seedSecret = seed?.spec.name
            if seed != nil || facts.hasContent && !facts.isFile { return volume }
        } else if !facts.hasContent, facts.source.asked == nil, !report.silent.isEmpty {
            let names: String = report.silent.prefix(StackLimits.listedMax).joined(separator: ", ")
            warnings.append(
                "\(facts.source.shown) starts as an empty volume, although \(names) could not be asked for data at "
                    + "\(facts.source.path). If it is there, use \(MountChoice.bind.key)")
        }
        if facts.source.relative.hasPrefix(".."), facts.source.asked == nil {
            warnings.append(
                "\(facts.source.shown) becomes a volume of this stack alone. To share it with another stack, use "
                    + "a named volume in both")
        }
        guard let seed = try packer(facts)?.seed(isFile: facts.isFile) else { return volume }
        try add(seed, named: name, labels: labels(facts.source))
        if seed.isSecret { volume.seedSecret = name } else { volume.seedConfig = name }
        return volume
    }

    private mutating func noteEdit(of facts: SourceFacts, seed: Secret?, volume: String) {
        guard facts.source.asked == nil, facts.hasContent else { return }
        var complaint: Diagnostic = facts.source.error(
            "\(facts.source.shown) has content that the volume \(volume) was not filled with, and that no task would "
                + "get. Add `:ro` to send it as files, or keep the volume as it is with \(MountChoice.volume.key)")
        // Compose on the same machine writes to a checkout's data.
        let wasCopied: Bool = facts.sign == .name && seed != nil
        if facts.sign?.mayBeConfiguration == false, !wasCopied { complaint.severity = .warning }
        let forms: [String] = [nil, 0o022, 0o027, 0o077].compactMap { (umask: UInt32?) in
            var packer: SourcePacker? = packer(facts)
            packer?.umask = umask
            return (try? packer?.seed(isFile: facts.isFile)).map { Base64.string($0.bytes) }
        }
        seedChecks.append(SeedCheck(secret: seed?.id, forms: forms.withoutRepeats, complaint: complaint))
    }

    // MARK: Bind mounts

    /// Returns the name of the node that the service has to stay on.
    private mutating func bind(
        _ path: String, for use: ProjectSource.Use, of facts: SourceFacts, on node: String?, creates: Bool
    ) -> String? {
        guard let index = places[use.service] else { return nil }
        let deployed: TaskSpec? = state.services.first { $0.spec.name == use.service }?.spec.taskTemplate
        let target: String = ContainerPath.normalized(use.target)
        let former: Mount? = deployed?.containerSpec?.mounts?.first { $0.mountPoint == target && $0.source == path }
        edit(use) { container in
            var mount: Mount =
                container.mounts?.first { $0.mountPoint == target }
                ?? Mount(type: "bind", target: use.target, readOnly: use.isReadOnly ? true : nil)
            if FilePath.clean(mount.source ?? "") != path { mount.source = path }
            if creates, facts.source.asked == nil, former.map({ $0.bindOptions?.createMountpoint == true }) ?? true {
                mount.bindOptions = mount.bindOptions ?? BindOptions()
                mount.bindOptions?.createMountpoint = true
            }
            container.replaceMount(at: use.target, with: mount)
        }
        guard facts.source.asked == nil,
            let home = nodes.first(where: { $0.id == node }) ?? formerHome(of: path, for: use)
        else { return nil }
        var placement: Placement = specs.services[index].spec.taskTemplate.placement ?? Placement()
        // The stack file may have moved the service since, and a sidecar runs where its partner does.
        guard node != nil || home.satisfies(placement), !specs.services[index].spec.isSidecar else { return nil }
        placement.constraints = ((placement.constraints ?? []) + [Self.constraint(for: home)]).withoutRepeats
        specs.services[index].spec.taskTemplate.placement = placement
        return home.displayName
    }

    /// The node that an earlier deployment has tied this service to, or else another user of the path.
    private func formerHome(of path: String, for use: ProjectSource.Use) -> Node? {
        let users: [ServiceSpec] = state.services.map(\.spec).filter { spec in
            spec.taskTemplate.containerSpec?.mounts?.contains { $0.type == "bind" && $0.source == path } == true
        }
        let own: [ServiceSpec] = users.filter { $0.name == use.service }
        let constraints: [String] = (own.isEmpty ? users : own).flatMap { $0.taskTemplate.placement?.constraints ?? [] }
        return nodes.first { constraints.contains(Self.constraint(for: $0)) }
    }

    private static func constraint(for node: Node) -> String { "node.id==" + node.id }
}
