package import SwarmCore
package import SwarmModel

/// The devices of all CDI files of a node.
package struct DeviceCatalog: Sendable {
    private struct Entry {
        let file: CDIFile
        let device: CDIFile.Device
        /// Why no container can get it.
        var obstacle: String?

        var id: NamedGenericResource { NamedGenericResource(kind: file.kind, value: device.name) }
        var problem: String? { obstacle.map { "CDI device \(id.qualifiedName) cannot be used: \($0)" } }
    }

    private var entries: [Entry] = []
    package private(set) var offered: [OfferedDevice] = []
    package private(set) var problems: [String] = []

    /// - Parameters:
    ///   - directories: The files of each. A later directory's device replaces an earlier one's of the same name.
    ///   - missingNodes: The device nodes that the files name and the machine lacks.
    package init(_ directories: [[CDIFile]] = [], missingNodes: Set<String> = []) {
        var places: [NamedGenericResource: (index: Int, directory: Int)] = [:]
        for (directory, files) in directories.enumerated() {
            for file in files {
                guard entries.count + file.devices.count <= DeviceClaim.maximumCount else {
                    problems.append("\(file.path) is ignored: a node has at most \(DeviceClaim.maximumCount) devices")
                    continue
                }
                for device in file.devices {
                    var entry = Entry(file: file, device: device)
                    entry.obstacle = Self.obstacle(to: entry, missingNodes: missingNodes)
                    let place = places[entry.id] ?? (entries.count, -1)
                    if place.directory == directory {
                        entry.obstacle = "both \(entries[place.index].file.path) and \(file.path) define it"
                    }
                    if place.index < entries.count { entries[place.index] = entry } else { entries.append(entry) }
                    places[entry.id] = (place.index, directory)
                }
            }
        }
        problems += entries.compactMap(\.problem)
        for (kind, own) in Dictionary(grouping: entries, by: \.file.kind).sorted(by: { $0.key < $1.key }) {
            let units: [String: [String]] = DeviceUnits.find(own.map(\.device))
            let usable: [String] = own.filter { $0.obstacle == nil }.map(\.device.name)
            offered += usable.map { OfferedDevice(kind: kind, name: $0, units: units[$0] ?? []) }
                .filter { !$0.units.isEmpty && $0.units.allSatisfy(usable.contains) }
        }
    }

    private static func obstacle(to entry: Entry, missingNodes: Set<String>) -> String? {
        let edits: [ContainerEdits] = [entry.file.shared, entry.device.edits]
        if let key = edits.flatMap(\.unsupported).first {
            return "\(entry.file.path) has the edit \(key.debugDescription), which swarmd cannot apply"
        }
        return edits.flatMap(\.requiredNodes).first(where: missingNodes.contains)
            .map { "\($0), which \(entry.file.path) names, is not a device node" }
    }

    /// What a container gets. `reserved` is what the scheduler gave to a task, and nil for a standalone container.
    package func edits(for claims: [DeviceClaim], reserved: [String]?) throws(SwarmError) -> ContainerEdits {
        let units: [NamedGenericResource]
        if let reserved { units = try self.units(named: reserved) } else { units = try self.units(for: claims) }
        // A name such as `all` can have edits beyond those of its units.
        let named: [OfferedDevice] = offered.filter { device in
            claims.contains { $0.name == device.name && $0.matches(kind: device.kind) }
                && device.unitIDs.allSatisfy(units.contains)
        }
        let wanted: Set<NamedGenericResource> = Set(units).subtracting(named.flatMap(\.unitIDs)).union(named.map(\.id))
        var (result, files): (ContainerEdits, Set<String>) = (ContainerEdits(), [])
        for entry in entries where wanted.contains(entry.id) {
            if files.insert(entry.file.path).inserted { result.append(entry.file.shared) }
            result.append(entry.device.edits)
        }
        return result
    }

    private func units(named reserved: [String]) throws(SwarmError) -> [NamedGenericResource] {
        guard !reserved.isEmpty else { throw Self.refusal("no CDI devices were reserved for the task") }
        var units: [NamedGenericResource] = []
        for name in reserved {
            guard let device = offered.first(where: { $0.id.qualifiedName == name }) else {
                let problem: String? = entries.first { $0.id.qualifiedName == name }?.problem
                throw Self.refusal(problem ?? "the reserved CDI device \(name) is no longer on this node")
            }
            units += device.unitIDs
        }
        return units
    }

    private func units(for claims: [DeviceClaim]) throws(SwarmError) -> [NamedGenericResource] {
        func problem(with claims: [DeviceClaim]) -> String? {
            entries.first { entry in
                let names: [String?] = [nil, DeviceClaim.all, entry.device.name]
                return entry.obstacle != nil
                    && claims.contains { $0.matches(kind: entry.file.kind) && names.contains($0.name) }
            }?.problem
        }
        if let problem = problem(with: claims.filter { $0.name == DeviceClaim.all }) { throw Self.refusal(problem) }
        if let chosen = offered.choose(claims, from: offered.units) { return chosen }
        let counts: [String: Int64] = Resources(genericResources: offered.units.map { .init(named: $0) }).genericCounts
        let stock: String = counts.sorted { $0.key < $1.key }.map { "\($1) of \($0)" }.joined(separator: ", ")
        throw Self.refusal(
            problem(with: claims)
                ?? "unresolvable CDI devices \(claims.text): this node has \(stock.isEmpty ? "none" : stock)")
    }

    private static func refusal(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, reason + ". `swarmctl doctor` checks the node's CDI files")
    }
}
