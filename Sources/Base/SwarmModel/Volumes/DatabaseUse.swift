/// What a task or a container does with databases' files. It decides whether two of them would be two servers there.
///
/// They would if their writable storage overlaps, and
/// - both are servers of the same database in the same directory, as far as their commands and variables show; or
/// - a database is there, and both run the same program of the same image, unless a third one is its known server.
package struct DatabaseUse: Sendable, Equatable {
    package struct Conflict: Sendable, Equatable {
        /// Of the one that was asked.
        package let place: DatabasePlace
        package let database: Database
        /// False if only the files and the equal programs suggest two servers.
        package let hasKnownServer: Bool

        package var subject: String { "the \(database.title) files in \(place.subject)" }

        /// What follows "waits for".
        package func wait(for rival: String) -> String { "\(subject): \(rival) has them, and \(DatabaseUse.rule)" }
    }

    package static let rule: String = "only one server may open them"
    package static let remedy: String = "Remove one of the two, scale it down, or give it another volume"

    /// In the order of their paths.
    package var places: [DatabasePlace]
    private let container: ContainerSpec

    /// Without findings, the image's name and the command have to show the server.
    package init(_ container: ContainerSpec, findings: [MountFinding]?, claims: [VolumeClaim] = []) {
        let mounts: [String: Mount] = Dictionary((container.mounts ?? []).map { ($0.mountPoint, $0) }) { $1 }
        let found: [String: MountFinding] = Dictionary((findings ?? []).map { ($0.path, $0) }) { $1 }
        let own: [String: VolumeClaim] = Dictionary(claims.compactMap { claim in claim.path.map { ($0, claim) } }) {
            $1
        }
        self.container = container
        places = Set(mounts.keys).union(found.keys).union(own.keys).sorted().compactMap { path in
            guard mounts[path]?.readOnly != true else { return nil }
            return DatabasePlace(path: path, mount: mounts[path], finding: found[path], claim: own[path])
        }
        guard findings == nil, !places.isEmpty, let server = Database(serverOf: container) else { return }
        let directories: [String] = chosenDirectory(of: server).map { [$0] } ?? server.usualDirectories
        for index in places.indices where directories.contains(where: { container.keeps($0, at: places[index].path) }) {
            places[index].server = server
        }
    }

    /// For the leader, which does not expand templates, and only has to tell which of them give different names.
    package init(_ task: SwarmTask) {
        let values: [(field: String, value: String?)] = [
            (".Task.Slot", task.slot.map(String.init) ?? task.nodeID), (".Task.ID", task.id), (".Task.Name", task.id),
            (".Service.", task.serviceName), (".Node.", task.nodeID ?? task.id),
        ]
        func marked(_ text: String) -> String {
            values.reduce(text) { text, entry in
                guard text.hasTemplate(entry.field), let value = entry.value else { return text }
                return text.replacing(entry.field, with: "\(entry.field)=\(value) ")
            }
        }
        var container: ContainerSpec = task.spec.containerSpec ?? ContainerSpec()
        container.env = task.spec.containerSpec?.env?.map(marked)
        container.mounts = task.spec.containerSpec?.mounts?.map { asked in
            var mount: Mount = asked
            mount.source = asked.source.map(marked)
            mount.volumeOptions?.driverConfig?.options = asked.volumeOptions?.driverConfig?.options?.mapValues(marked)
            return mount
        }
        self.init(container, findings: task.status.mounts, claims: task.volumeClaims ?? [])
    }

    package var hasDatabase: Bool { places.contains { $0.database != nil } }

    /// The first place at which the two would be servers of the same files.
    ///
    /// `isServed` says whether a third one is the known server at a place. `acrossNodes` leaves out local storage.
    package func conflict(
        with other: DatabaseUse, acrossNodes: Bool = false, isServed: (DatabasePlace) -> Bool = { _ in false }
    ) -> Conflict? {
        for own in places {
            for theirs in other.places where !acrossNodes || own.isShared(with: theirs) {
                guard let database = own.server ?? theirs.server ?? own.files ?? theirs.files,
                    directory(of: database, in: own).overlaps(other.directory(of: database, in: theirs))
                else { continue }
                let servers: [Database] = [own.server, theirs.server].compactMap { $0 }
                let isSecond: Bool =
                    switch servers.count {
                    case 2: servers[0] == servers[1]
                    case 1: maybeServes(own) && other.maybeServes(theirs) && hasProgram(of: other, withOptions: false)
                    default:
                        maybeServes(own) && other.maybeServes(theirs) && hasProgram(of: other, withOptions: true)
                            && !isServed(own)
                    }
                if isSecond { return Conflict(place: own, database: database, hasKnownServer: !servers.isEmpty) }
            }
        }
        return nil
    }

    /// Whether it is the known server in storage that overlaps the place.
    package func serves(_ place: DatabasePlace) -> Bool { places.contains { $0.server != nil && $0.overlaps(place) } }

    /// Takes over what the node of an earlier task has found in the same storage.
    package mutating func learn(from earlier: DatabaseUse) {
        let isSameProgram: Bool = hasProgram(of: earlier, withOptions: false)
        places = places.map { own in
            guard let known = earlier.places.first(where: own.overlaps) else { return own }
            var place: DatabasePlace = own
            if own.reach == .unknown { place.reach = known.reach }
            place.files = own.files ?? known.files
            if isSameProgram { place.server = own.server ?? known.server }
            return place
        }
    }

    /// A server's other mounts hold backups or archives. A backup tool and a user's shell serve nothing.
    private func maybeServes(_ place: DatabasePlace) -> Bool {
        guard place.server == nil else { return true }
        let isPrompt: Bool = container.commandLine.count == 1 && DatabaseCommand(container.commandLine).isShell
        return !isPrompt && !places.contains { $0.server != nil } && Database.ImageKind(container.image) != .tool
    }

    /// Options may make one program a web server or a worker, but they make no other program of a database server.
    private func hasProgram(of other: DatabaseUse, withOptions: Bool) -> Bool {
        let lines: [[String]] = [container, other.container].map { spec in
            // A shell's script is the program.
            let keepsAll: Bool = withOptions || DatabaseCommand(spec.commandLine).isShell
            return spec.commandLine.prefix { keepsAll || !$0.hasPrefix("-") }.map { $0 }
        }
        return lines[0] == lines[1]
            && Database.repository(of: container.image) == Database.repository(of: other.container.image)
    }

    private func chosenDirectory(of database: Database) -> String? {
        database.chosenDirectory(arguments: container.commandLine, environment: container.env ?? [])
    }

    private func directory(of database: Database, in place: DatabasePlace) -> Directory {
        guard let chosen = chosenDirectory(of: database), ContainerPath.isPath(chosen, in: place.path) else {
            return Directory(locations: place.locations, isExact: false)
        }
        let below: [String] = DatabasePlace.components(of: String(chosen.dropFirst(place.path.count)))
        return Directory(locations: place.locations.map { $0 + below }, isExact: true)
    }

    /// Where the files lie. Unless it is exact, they may also lie in any folder below it.
    private struct Directory {
        let locations: [[String]]
        let isExact: Bool

        func overlaps(_ other: Directory) -> Bool {
            other.locations.contains(where: covers) || locations.contains(where: other.covers)
        }

        private func covers(_ location: [String]) -> Bool {
            locations.contains { isExact ? location == $0 : location.starts(with: $0) }
        }
    }
}

extension SwarmTask {
    /// False for the many tasks that no ``DatabaseUse`` has to be made for.
    package var mayKeepFiles: Bool {
        spec.containerSpec?.mounts?.isEmpty == false || status.mounts != nil || volumeClaims != nil
    }

    /// The task that a service's present spec would give a slot, before it has a node.
    package init(sampleOf service: Service, slot: Int?) {
        self.init(id: "sample-\(slot ?? 0)", spec: service.spec.taskTemplate, serviceID: service.id)
        self.slot = slot
        serviceName = service.spec.name
    }

    /// Whether both fill the same slot of a service, or the same node of a global one.
    package func hasSlot(of other: SwarmTask) -> Bool {
        serviceID == other.serviceID && slot == other.slot && (slot != nil || nodeID == other.nodeID)
    }
}
