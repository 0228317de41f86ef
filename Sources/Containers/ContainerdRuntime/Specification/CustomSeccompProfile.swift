import FoundationEssentials
import SwarmCore
import SwarmModel

/// A system-call filter of the user's own, in Docker's form (`--security-opt seccomp=FILE`, `Privileges.Seccomp`):
/// rules that hold for some machines, kernels and capabilities only, of which the container's own are left.
struct CustomSeccompProfile: Decodable {
    struct Machine: Decodable {
        var architecture: String
        var subArchitectures: [String]?
    }
    struct Condition: Decodable {
        var caps: [String]?
        var arches: [String]?
        var minKernel: String?
    }
    struct Rule: Decodable {
        var name: String?
        var names: [String]?
        var action: String
        var errnoRet: UInt32?
        var args: [OCISpecification.Argument]?
        var includes: Condition?
        var excludes: Condition?
    }
    var defaultAction: String?
    var defaultErrnoRet: UInt32?
    var architectures: [String]?
    var archMap: [Machine]?
    var syscalls: [Rule]?

    /// A field's name as Go reads it: whatever its case. A profile has no other keys.
    private struct Field: CodingKey {
        private static let declared = [
            "action", "archMap", "arches", "architecture", "architectures", "args", "caps", "defaultAction",
            "defaultErrnoRet", "errnoRet", "excludes", "includes", "index", "minKernel", "name", "names", "op",
            "subArchitectures", "syscalls", "value", "valueTwo",
        ]
        var stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) {
            let written = stringValue.lowercased()
            self.stringValue = Self.declared.first { $0.lowercased() == written } ?? stringValue
        }
        init?(intValue: Int) { nil }
    }

    private static let machine = SeccompArchitecture.host

    /// - Parameter json: the profile's text, in base 64.
    /// - Returns: nil for a profile that says nothing, which filters nothing.
    static func filter(
        _ json: String, for capabilities: [String], kernel: String = KernelRelease.running
    ) throws(SwarmError) -> OCISpecification.Seccomp? {
        do {
            let decoder = JSONDecoder()
            decoder.keyDecodingStrategy = .custom { path in Field(stringValue: path.last?.stringValue ?? "") }
            let profile = try decoder.decode(CustomSeccompProfile.self, from: Data(base64Encoded: json) ?? Data())
            return try profile.filter(for: Set(capabilities), kernel: kernel)
        } catch let error as SwarmError {
            throw error
        } catch {
            let reason = (error as? DecodingError)?.words(of: "it") ?? "\(error)"
            throw SwarmError(.invalidArgument, "Decoding seccomp profile failed: \(reason)")
        }
    }

    private func filter(for capabilities: Set<String>, kernel: String) throws(SwarmError) -> OCISpecification.Seccomp? {
        guard let defaultAction, !defaultAction.isEmpty else {
            guard !(syscalls ?? []).isEmpty else { return nil }
            throw SwarmError(.invalidArgument, "Decoding seccomp profile failed: defaultAction is missing")
        }
        guard (architectures ?? []).isEmpty || (archMap ?? []).isEmpty else {
            throw Self.contradiction("architectures", "archMap")
        }
        let own = archMap?.first { $0.architecture == Self.machine.native }
        let mapped = own.map { [$0.architecture] + ($0.subArchitectures ?? []) } ?? []
        var calls: [OCISpecification.SystemCalls] = []
        for rule in syscalls ?? [] {
            guard rule.name?.isEmpty ?? true || (rule.names ?? []).isEmpty else {
                throw Self.contradiction("name", "names")
            }
            guard applies(rule, to: capabilities, kernel) else { continue }
            let names = (rule.names ?? []) + [rule.name].compactMap { $0 }.filter { !$0.isEmpty }
            calls.append(.init(names: names, action: rule.action, errnoRet: rule.errnoRet, args: rule.args))
        }
        return OCISpecification.Seccomp(
            defaultAction: defaultAction, defaultErrnoRet: defaultErrnoRet,
            architectures: (architectures ?? []).isEmpty ? mapped : architectures ?? [], syscalls: calls)
    }

    private func applies(_ rule: Rule, to capabilities: Set<String>, _ kernel: String) -> Bool {
        let (needed, barred) = (rule.includes, rule.excludes)
        if barred?.arches?.contains(Self.machine.name) == true { return false }
        if barred?.caps?.contains(where: capabilities.contains) == true { return false }
        if let least = barred?.minKernel, KernelRelease.isAtLeast(least, kernel) { return false }
        if let arches = needed?.arches, !arches.isEmpty, !arches.contains(Self.machine.name) { return false }
        if let least = needed?.minKernel, !KernelRelease.isAtLeast(least, kernel) { return false }
        return (needed?.caps ?? []).allSatisfy(capabilities.contains)
    }

    private static func contradiction(_ first: String, _ second: String) -> SwarmError {
        SwarmError(
            .invalidArgument,
            "'\(first)' and '\(second)' were specified in the seccomp profile, use either '\(first)' or '\(second)'")
    }
}
