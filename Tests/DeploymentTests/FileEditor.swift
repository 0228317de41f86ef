import Compose
import SwarmCore
import SwarmModel

@testable import Simulation

/// Draws a stack file by editing a small one. It keeps only the edits that the loader accepts.
struct FileEditor {
    enum Edit: CaseIterable {
        case key, option, image, replicas, mode, updateOrder, reservation, constraint, priority
        case port, host, mount, network, dependency, content, volumeField, networkField
        case shareMount, movePort, swapPorts, moveHost, moveMount, rename, addService
    }

    /// The names that the rows of `KeyTable` refer to are among these.
    private static let services: [String] = ["a", "b", "d", "e"]
    private static let definitions: [[String]: String] = [
        ["networks", "n"]: "{}", ["networks", "m"]: "{}", ["volumes", "v"]: "{}", ["volumes", "w"]: "{}",
        ["volumes", "slots", "name"]: "'slot-{{.Task.Slot}}'",
        ["volumes", "remote", "driver_opts"]: "{type: nfs, o: addr=192.0.2.1, device: ':/data'}",
        ["secrets", "s", "content"]: "hush", ["configs", "c", "content"]: "text",
    ]
    /// A simulated application is known by its image, and accepts only commands that name its version.
    private static let rows: [KeyTable.Row] = KeyTable.rows.filter { row in
        !row.isWarned && row.path.contains(".")
            && !["include", "services.a.image", "services.a.pre_stop"].contains(where: row.path.hasPrefix)
    }
    private static let options: [String] = [
        "drain.min", "drain.timeout", "ready.tcp", "health.tcp", "disruption.max", "volume.single-writer", "lb.policy",
        "lb.rate-limit", "publish.address", "publish.from", "allow.from", "allow.to", "placement.strategy",
        "placement.with", "placement.avoid", "placement.sticky", "update.deadline", "volume.on-loss",
    ]

    private(set) var file: DrawnFile = DrawnFile()
    var generator: SeededGenerator

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        for (path, value) in Self.definitions { file[path] = value }
        for _ in 0..<pick([2, 2, 3]) { apply(.addService) }
        let common: [Edit] = [.port, .port, .host, .mount, .mount, .replicas, .network, .updateOrder, .reservation]
        for edit in common where pick([true, true, false]) { attempt(edit) }
        for _ in 0..<pick([0, 2, 5]) { editAtRandom() }
    }

    mutating func pick<Element>(_ choices: [Element]) -> Element {
        choices[Int(generator.next() % UInt64(choices.count))]
    }

    mutating func editAtRandom() {
        while !attempt(
            pick(Edit.allCases + [.key, .key, .key, .key, .key, .option, .option, .rename, .mount, .shareMount]))
        {}
    }

    @discardableResult private mutating func attempt(_ edit: Edit) -> Bool {
        let old: DrawnFile = file
        apply(edit)
        if file != old, let specs = try? file.specs(), !specs.services.isEmpty,
            (specs.externalNetworks + specs.externalSecrets + specs.externalConfigs).isEmpty
        {
            return true
        }
        file = old
        return false
    }

    private mutating func apply(_ edit: Edit) {
        let present: [String] = file.keys(under: ["services"])
        let unused: [String] = Self.services.filter { !present.contains($0) }
        let own: [String] = ["services", present.isEmpty ? "a" : pick(present)]
        let other: [String] = ["services", pick(present.filter { $0 != own[1] } + (present.count < 2 ? [own[1]] : []))]
        let (deploy, labels): ([String], [String]) = (own + ["deploy"], own + ["deploy", "labels"])
        switch edit {
        case .key: set(pick(Self.rows), in: own)
        case .volumeField:
            set(pick(Self.rows.filter { $0.path.hasPrefix("volumes") && !$0.path.contains("x-") }), in: own)
        case .networkField: set(pick(Self.rows.filter { $0.path.hasPrefix("networks") }), in: own)
        case .option:
            let key: String = pick(Self.options)
            let value: String = pick(OptionGenerator.all[key]?.values ?? [""]).replacing("OTHER", with: other[1])
            file[labels + [ServiceOptionTable.prefix + key]] = "'\(value)'"
        case .image: file[own + ["image"]] = "app:v\(pick([1, 2, 3]))-good"
        case .replicas: file[deploy + ["replicas"]] = pick(["0", "1", "2", "2", "3", "4"])
        case .mode:
            file[deploy + ["mode"]] = pick(["global", "global", "replicated", "replicated-job"])
            file[deploy + ["replicas"]] = nil
        case .updateOrder:
            file[deploy + ["update_config", "order"]] = pick(["start-first", "start-first", "stop-first"])
            file[deploy + ["update_config", "parallelism"]] = pick([nil, "0", "2"])
        case .reservation:
            file[deploy + ["resources", "reservations", "memory"]] = pick(["1G", "3G", "5G", "5G", "9G"])
        case .constraint:
            let rule: String = pick(["role == worker", "role == manager", "hostname == node-1", "hostname != node-1"])
            file[deploy + ["placement", "constraints"]] = "[node.\(rule)]"
        case .priority: file[labels + [ServiceOptionTable.prefix + "placement.priority"]] = pick(["'-5'", "'10'"])
        case .port:
            let (port, target, mode) = (
                pick([8080, 8081, 8082]), pick([80, 81]), pick(["ingress", "ingress", "host"])
            )
            file[own + ["ports", "#\(port)"]] = "{published: \(port), target: \(target), mode: \(mode)}"
        case .host:
            let name: String = pick(["shop", "blog"])
            file[labels + ["traefik.enable"]] = "'true'"
            file[labels + ["traefik.http.routers.\(name).rule"]] = "Host(`\(name).example.com`)"
        case .mount:
            let source: String = pick(["v", "v", "v", "w", "slots", "remote", "/srv/data"])
            let target: String = pick(["/data", "/data", "/more"])
            file[own + ["volumes", "#" + target]] = "'\(source):\(target)\(pick(["", "", "", ":ro"]))'"
        case .network: file[own + ["networks", pick(["n", "n", "m", "default"])]] = pick(["{}", "{aliases: [x]}"])
        case .dependency:
            let condition: String = pick(["service_started", "service_healthy"])
            file[own + ["depends_on", other[1]]] = "{condition: \(condition), restart: \(pick([true, false]))}"
        case .content:
            let (section, name): (String, String) = pick([("secrets", "s"), ("configs", "c")])
            file[own + [section]] = "[\(name)]"
            file[[section, name, "content"]] = pick(["one", "two", "three"])
        case .shareMount:
            let source: String = pick(["v", "remote", "/srv/data"])
            for service in [own, other] { file[service + ["volumes", "#/data"]] = "\(source):/data" }
        case .movePort: moveItem(["ports"], from: own, to: other)
        case .moveMount: moveItem(["volumes"], from: own, to: other)
        case .moveHost:
            for key in file.keys(under: labels) where key.hasPrefix("traefik.") {
                file.move(labels + [key], to: other + ["deploy", "labels", key])
            }
        case .swapPorts:
            file.move(own + ["ports"], to: ["spare"])
            file.move(other + ["ports"], to: own + ["ports"])
            file.move(["spare"], to: other + ["ports"])
        case .rename: if let name = unused.first { file.move(own, to: ["services", name]) }
        case .addService:
            if let name = unused.first { file[["services", name, "image"]] = "app:v\(pick([1, 2]))-good" }
        }
    }

    private mutating func moveItem(_ list: [String], from source: [String], to destination: [String]) {
        let items: [String] = file.keys(under: source + list)
        guard !items.isEmpty else { return }
        let item: [String] = list + [pick(items)]
        file.move(source + item, to: destination + item)
    }

    /// Gives the row's key its value or a similar one, and has the service use the object that the key belongs to.
    private mutating func set(_ row: KeyTable.Row, in service: [String]) {
        func path(_ text: String) -> [String] {
            let keys: [String] = text.split(separator: ".").map { $0 == "0" ? "#0" : String($0) }
            return keys[0] == "services" ? service + keys.dropFirst(2) : keys
        }
        for sibling in KeyTable.siblings where row.path.hasPrefix(sibling.path + ".") && path(sibling.path).count > 2 {
            let parts: [String] = sibling.text.split(separator: ": ").map(String.init)
            file[path(sibling.path) + [parts[0]]] = parts[1]
        }
        let isVaried: Bool = file[path(row.path)] == row.taken || pick([true, false, false])
        file[path(row.path)] = isVaried ? row.taken.replacing("1", with: "2").replacing("5", with: "3") : row.taken
        switch path(row.path)[0] {
        case "networks" where !file.keys(under: service + ["networks"]).contains("n"):
            file[service + ["networks", "n"]] = "{}"
        case "volumes": file[service + ["volumes", "#/data"]] = "v:/data"
        case "secrets": file[service + ["secrets"]] = "[s]"
        case "configs": file[service + ["configs"]] = "[c]"
        default: break
        }
    }
}
