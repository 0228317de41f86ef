import Foundation
import SwarmCore
import SwarmModel
import Testing

/// Which spellings of a specification mean the same. The tables name a field by the end of its path.
@Suite struct MeaningTests {
    /// An empty value means something else than an absent one.
    private static let emptyCounts = [
        "/StopGracePeriod", "/RestartPolicy/Delay", "/LogDriver", "/ContainerSpec", "/NetworkAttachmentSpec",
        "/Secrets/File", "/Configs/File", "/Configs/Runtime", "/Spread", "ResourceSpec",
    ]
    /// Maps, in which an empty value is a value.
    private static let maps = ["/Labels", "/Sysctls", "/DriverOpts", "/LogDriver/Options", "/DriverConfig/Options"]
    private static let orderCounts = [
        "/Command", "/Args", "/Test", "/Nameservers", "/Search", "/Preferences", "/Networks", "/TmpfsOptions/Options",
    ]
    /// Without these, two elements of a list could not be told apart.
    private static let keys = [
        "/Target", "/File", "/File/Name", "/Ulimits/Name", "/TargetPort", "ResourceSpec", "/Kind", "/ConfigID",
    ]
    private static let defaults: [String: JSONValue] = [
        "/StopGracePeriod": .integer(10_000_000_000), "/RestartPolicy/Delay": .integer(5_000_000_000),
        "/Condition": "any", "/Isolation": "default", "/TaskTemplate/Runtime": "container", "/Mounts/Type": "volume",
        "/Propagation": "rprivate", "/Seccomp/Mode": "default", "/AppArmor/Mode": "default", "/UID": "0", "/GID": "0",
        "/EndpointSpec/Mode": "vip", "/Protocol": "tcp", "/PublishMode": "ingress", "/Consistency": "default",
    ]

    private static func isListed(_ path: String, _ table: [String]) -> Bool { table.contains(where: path.hasSuffix) }

    private static func empty(like value: JSONValue) -> JSONValue {
        switch value {
        case .null: .null
        case .bool: false
        case .number: 0
        case .string: ""
        case .array: .array([])
        case .object: .object([])
        }
    }

    /// `choice` decides which fields have a value, and `style` how the others and the lists are written.
    private static func spelling(
        of value: JSONValue, at path: String = "", _ choice: inout SeededGenerator, _ style: inout SeededGenerator
    ) -> JSONValue {
        switch value {
        case .array(let elements):
            let all = elements.map { spelling(of: $0, at: path, &choice, &style) }
            return .array(isListed(path, orderCounts) ? all : all.shuffled(using: &style))
        case .object(let members) where !isListed(path, maps):
            var result: JSONValue = [:]
            for member in members {
                let path = path + "/" + member.key
                if isListed(path, keys) || choice.next() % 4 != 0 {
                    result[member.key] = spelling(of: member.value, at: path, &choice, &style)
                    continue
                }
                var ways: [JSONValue?] = [nil, .null]
                if !isListed(path, emptyCounts) { ways.append(empty(like: member.value)) }
                ways += defaults.filter { path.hasSuffix($0.key) }.map(\.value)
                result[member.key] = ways[Int(style.next() % UInt64(ways.count))]
            }
            return result
        default: return value
        }
    }

    /// Every tree in which `change` has replaced or removed one field, with that field's path.
    private static func variants(
        of value: JSONValue, at path: String = "", _ change: (String, JSONValue) -> JSONValue?
    ) -> [(path: String, tree: JSONValue)] {
        if let first = value.elements.first {
            return variants(of: first, at: path, change).map { ($0.path, .array([$0.tree] + value.elements[1...])) }
        }
        return (isListed(path, maps) ? [] : value.members).flatMap { member in
            let path = path + "/" + member.key
            let inner = variants(of: member.value, at: path, change).map { ($0.path, Optional($0.tree)) }
            return ([(path, change(path, member.value))] + inner).map { path, replacement in
                var tree = value
                tree[member.key] = replacement
                return (path: path, tree: tree)
            }
        }
    }

    private static func absentFields(of value: Any, at path: String) -> [String] {
        let mirror = Mirror(reflecting: value)
        if mirror.displayStyle == .optional, mirror.children.isEmpty { return [path] }
        return mirror.children.flatMap { absentFields(of: $0.value, at: path + "." + ($0.label ?? "")) }
    }

    private static func keepsTask(from old: ServiceSpec, to new: ServiceSpec) -> Bool {
        var (service, task) = (Service(id: "s"), SwarmTask(id: "t", spec: old.taskTemplate))
        (service.spec, task.endpoint) = (new, Endpoint(spec: old.endpointSpec ?? EndpointSpec()))
        let isKept = task.isUpToDate(with: service, on: nil)
        #expect(isKept == old.hasSameTasks(as: new))
        return isKept
    }

    @Test func `the full specification has every field`() throws {
        let spec = try FullSpec.spec(FullSpec.tree())
        #expect(Self.absentFields(of: (spec.taskTemplate, spec.endpointSpec), at: "") == [])
    }

    @Test func `two spellings of the same fields keep a task`() throws {
        let full = try FullSpec.tree()
        var respelled = 0
        for seed in 1...UInt64(100) {
            let specs = try [1000 + seed, 2000 + seed].map { styleSeed in
                var (choice, style) = (SeededGenerator(seed: seed), SeededGenerator(seed: styleSeed))
                return try FullSpec.spec(Self.spelling(of: full, &choice, &style))
            }
            if specs[0] != specs[1] { respelled += 1 }
            #expect(Self.keepsTask(from: specs[0], to: specs[1]), "seed \(seed)")
            var adopted = specs[1]
            adopted.adoptSpelling(of: specs[0])
            #expect(adopted == specs[0], "seed \(seed)")
        }
        #expect(respelled > 80)
    }

    @Test func `removing any field replaces a task`() throws {
        let full = try FullSpec.tree()
        let (spec, variants) = (try FullSpec.spec(full), Self.variants(of: full) { _, _ in nil })
        #expect(variants.count > 140)
        let kept = try variants.filter { Self.keepsTask(from: spec, to: try FullSpec.spec($0.tree)) }
        #expect(kept.map(\.path) == ["/TaskTemplate/ContainerSpec/Mounts/Consistency"])
    }

    @Test func `empty differs from absent only in the listed fields`() throws {
        let full = try FullSpec.tree()
        let emptied = Self.variants(of: full) { Self.empty(like: $1) }
        for (absent, empty) in zip(Self.variants(of: full) { _, _ in nil }, emptied) {
            let isKept = try Self.keepsTask(from: FullSpec.spec(absent.tree), to: FullSpec.spec(empty.tree))
            #expect(isKept != Self.isListed(absent.path, Self.emptyCounts), "\(absent.path)")
        }
    }

    @Test func `order counts only in the listed fields`() throws {
        let full = try FullSpec.tree()
        let spec = try FullSpec.spec(full)
        for (path, tree) in Self.variants(of: full, { $1.elements.isEmpty ? $1 : .array($1.elements.reversed()) }) {
            let isKept = Self.keepsTask(from: spec, to: try FullSpec.spec(tree))
            #expect(isKept != Self.isListed(path, Self.orderCounts), "\(path)")
        }
    }

    @Test(arguments: [
        (#""Image": "nginx""#, #""Image": "docker.io/library/nginx:latest""#, true),
        (#""Env": ["A=1", "B=2", "A=3"]"#, #""Env": ["B=2", "A=3"]"#, true),
        (#""Env": ["A=1", "A=3"]"#, #""Env": ["A=3", "A=1"]"#, false),
        (#""Env": ["A"]"#, #""Env": ["A="]"#, false),
        (#""CapabilityAdd": ["net_admin"]"#, #""CapabilityAdd": ["CAP_NET_ADMIN"]"#, true),
        (#""StopSignal": "TERM""#, #""StopSignal": "15""#, true),
        (#""StopSignal": "TERM""#, "", false),
        (#""Command": [""]"#, "", false),
        (#""Args": [""]"#, "", false),
        (#""Healthcheck": {"Interval": 30000000000}"#, "", false),
        (#""Hosts": ["192.0.2.1 a", "192.0.2.2 a"]"#, #""Hosts": ["192.0.2.2 a", "192.0.2.1 a"]"#, false),
        (#""Mounts": [{"Target": "/a/"}]"#, #""Mounts": [{"Type": "volume", "Target": "/a"}]"#, true),
    ])
    func `values are compared by their meaning`(first: String, second: String, isSame: Bool) throws {
        let specs = try [first, second].map { try JSONDecoder().decode(ContainerSpec.self, from: Data("{\($0)}".utf8)) }
        #expect(specs[0].meansSame(as: specs[1]) == isSame)
    }
}
