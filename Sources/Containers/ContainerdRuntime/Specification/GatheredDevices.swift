import FoundationEssentials
import Glibc
import HostSystem
import Ports
import SwarmCore

/// This machine's devices that a container is given: the nodes to make, and the rules that let it use them.
struct GatheredDevices: Sendable {
    var nodes: [OCISpecification.Device] = []
    var rules: [OCISpecification.DeviceRule] = []

    /// What a privileged container is not given: another view of its own terminals and memory.
    private static let ownNames: Set<String> = [
        "pts", "shm", "fd", "mqueue", ".lxc", ".lxd-mounts", ".udev", "console",
    ]
    /// Devices that one container is given at the most.
    private static let nodesMax = 4096

    init() {}

    init(_ host: HostSettings?, isPrivileged: Bool) throws(SwarmError) {
        if isPrivileged { try add(DeviceMapping(hostPath: "/dev", containerPath: "/dev", access: "rwm"), ruled: false) }
        for mapping in host?.devices ?? [] { try add(mapping, ruled: !isPrivileged) }
        rules += try (host?.deviceRules ?? []).map { text throws(SwarmError) in try Self.rule(text) }
    }

    /// One device, or all that are below a directory.
    private mutating func add(_ mapping: DeviceMapping, ruled: Bool) throws(SwarmError) {
        var about = stat()
        guard unsafe stat(mapping.hostPath, &about) == 0 else {
            throw Self.refusal(mapping.hostPath, SystemError(errno).description)
        }
        switch about.st_mode & S_IFMT {
        case S_IFCHR, S_IFBLK:
            guard nodes.count < Self.nodesMax else {
                throw Self.refusal(mapping.hostPath, "a container gets at most \(Self.nodesMax) devices")
            }
            let node = Self.node(mapping.containerPath, about)
            nodes.removeAll { $0.path == node.path }
            nodes.append(node)
            guard ruled else { return }
            rules.append(
                .init(allow: true, type: node.type, major: node.major, minor: node.minor, access: mapping.access))
        case S_IFDIR:
            let names = (try? FileManager.default.contentsOfDirectory(atPath: mapping.hostPath)) ?? []
            for name in names.sorted() where !Self.ownNames.contains(name) {
                var below = stat()
                // Links lead to what is found by itself; what goes away meanwhile is not missed.
                let path = mapping.hostPath + "/" + name
                guard unsafe lstat(path, &below) == 0,
                    [S_IFCHR, S_IFBLK, S_IFDIR].contains(below.st_mode & S_IFMT)
                else { continue }
                try add(
                    DeviceMapping(
                        hostPath: path, containerPath: mapping.containerPath + "/" + name, access: mapping.access),
                    ruled: ruled)
            }
        default: throw Self.refusal(mapping.hostPath, "not a device node")
        }
    }

    private static func refusal(_ path: String, _ reason: String) -> SwarmError {
        SwarmError(
            .invalidArgument, "error gathering device information while adding custom device \"\(path)\": \(reason)")
    }

    /// The device at a path of this machine; nil if there is none.
    static func node(at path: String) -> OCISpecification.Device? {
        var about = stat()
        guard unsafe stat(path, &about) == 0, [S_IFCHR, S_IFBLK].contains(about.st_mode & S_IFMT) else { return nil }
        return node(path, about)
    }

    /// The number's parts as makedev(3) puts them together.
    private static func node(_ path: String, _ about: stat) -> OCISpecification.Device {
        let number = UInt64(about.st_rdev)
        let major: UInt64 = (number >> 8) & 0xfff | (number >> 32) & ~0xfff
        let minor: UInt64 = number & 0xff | (number >> 12) & 0xffff_ff00
        return .init(
            path: path, type: about.st_mode & S_IFMT == S_IFCHR ? "c" : "b",
            major: Int64(major), minor: Int64(minor), fileMode: UInt32(about.st_mode) & 0o7777,
            uid: about.st_uid, gid: about.st_gid)
    }

    /// `c 10:200 rwm`; `*` is every number, `a` every kind.
    static func rule(_ text: String) throws(SwarmError) -> OCISpecification.DeviceRule {
        let words = text.split(separator: " ").map(String.init)
        let numbers = words.count == 3 ? words[1].split(separator: ":").map(String.init) : []
        guard numbers.count == 2, ["a", "b", "c"].contains(words[0]), isAccess(words[2]),
            numbers.allSatisfy({ $0 == "*" || UInt32($0) != nil })
        else { throw SwarmError(.invalidArgument, "invalid device cgroup rule format: '\(text)'") }
        return .init(
            allow: true, type: words[0], major: Int64(numbers[0]), minor: Int64(numbers[1]), access: words[2])
    }

    static func isAccess(_ text: String) -> Bool {
        !text.isEmpty && text.count <= 3 && Set(text).count == text.count && text.allSatisfy { "rwm".contains($0) }
    }
}
