import SwarmCore
import SwarmModel

/// The kinds of names that a policy can grant to a stack, as `KIND:PATTERN`.
package enum SharedKind: String, Sendable, CaseIterable {
    case network, secret, config, volume, runtime, image, host, port

    /// Whether a grant to particular stacks keeps the others from taking the name first.
    var isReservedByGrant: Bool { self == .host || self == .port }

    /// The form of a pattern, for errors.
    var syntax: String {
        switch self {
        case .host: "host:NAME or host:*.DOMAIN"
        case .port: "port:NUMBER or port:FIRST-LAST, from 1 to 65535 and outside the automatic range 30000-32767"
        case .image: "image:NAME without a tag, which may end in *"
        default: "\(rawValue):NAME, which may end in *"
        }
    }

    func isValid(pattern: String) -> Bool {
        func isName(_ text: Substring, marks: String) -> Bool {
            text.utf8.count <= 255 && text.isAlphanumeric(or: marks)
        }
        switch self {
        case .port:
            // The allocator gives those numbers to any stack.
            return Self.ports(pattern)?.overlaps(PortConfig.dynamicRange) == false
        case .host:
            let labels = pattern.trimmingPrefix("*.").split(separator: ".", omittingEmptySubsequences: false)
            return pattern.utf8.count <= 253 && labels.allSatisfy { !$0.isEmpty && isName($0, marks: "-_") }
        default: return isName(pattern.dropLast(pattern.hasSuffix("*") ? 1 : 0), marks: self == .image ? "-_./" : "-_.")
        }
    }

    /// `*.example.com` matches host names at any depth below `example.com`, without regard to case.
    package func matches(_ name: String, pattern: String) -> Bool {
        switch self {
        case .port: return UInt32(name).flatMap { Self.ports(pattern)?.contains($0) } ?? false
        case .host:
            let (name, pattern) = (name.lowercased(), pattern.lowercased())
            return pattern.hasPrefix("*.") ? name.hasSuffix(pattern.dropFirst()) : name == pattern
        default: return pattern.hasSuffix("*") ? name.hasPrefix(pattern.dropLast()) : name == pattern
        }
    }

    /// The patterns of this kind among a policy's entries.
    func patterns(in entries: [String]) -> [String] {
        let prefix = rawValue + ":"
        return entries.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }

    private static func ports(_ pattern: String) -> ClosedRange<UInt32>? {
        let bounds = pattern.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = UInt16(bounds[0]), let last = UInt16(bounds[bounds.count - 1]), 0 < first, first <= last
        else { return nil }
        return UInt32(first)...UInt32(last)
    }
}
