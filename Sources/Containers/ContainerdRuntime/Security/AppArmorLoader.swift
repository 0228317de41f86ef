import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

/// Makes sure that the kernel has a container's AppArmor profile before runc needs it.
///
/// The default profile exists only in the kernel. It is loaded at its first use by each run of swarmd, which covers
/// reboots and upgrades, and again if something unloads it.
package actor AppArmorLoader {
    /// The host's AppArmor files.
    struct Host: Sendable {
        var profileList: String
        var parser: String
        var hasABI3: Bool

        /// Returns nil unless the kernel enforces AppArmor and the parser is installed.
        init?(root: String = "") {
            profileList = root + "/sys/kernel/security/apparmor/profiles"
            guard TextFile.read(root + "/sys/module/apparmor/parameters/enabled")?.hasPrefix("Y") == true,
                TextFile.read(profileList) != nil,
                let parser = Program.find("apparmor_parser", in: [root + "/usr/sbin", root + "/sbin"])
            else { return nil }
            self.parser = parser
            hasABI3 = FileManager.default.fileExists(atPath: root + "/etc/apparmor.d/abi/3.0")
        }

        static let current = Host()

        /// Each line of the list is `NAME (MODE)`.
        func isLoaded(_ profile: String) -> Bool {
            TextFile.read(profileList)?.split(separator: "\n").contains { $0.hasPrefix(profile + " (") } == true
        }
    }

    package static var isAvailable: Bool { Host.current != nil }

    private static let parserTimeout = Duration.seconds(120)

    private let host: Host?
    private let directory: String
    private var hasLoadedDefault = false
    private var loading: Task<Result<Void, SwarmError>, Never>?

    /// The profile's source and the parser's output are written to `directory`.
    init(directory: String, host: Host? = Host.current) {
        (self.directory, self.host) = (directory, host)
    }

    /// Loads the default profile if necessary, and fails if any other profile is not loaded.
    func prepare(_ profile: String?) async throws(SwarmError) {
        guard let host, let profile, profile != AppArmorProfile.unconfined else { return }
        guard profile == AppArmorProfile.defaultName else {
            // runc also accepts namespaces and stacks (`:ns:a`, `a//&b`), which the list does not show as such.
            if host.isLoaded(profile) || profile.hasPrefix(":") || profile.contains("//&") { return }
            throw SwarmError(
                .failedPrecondition,
                "AppArmor profile \"\(profile)\" is not loaded on this node: load it with apparmor_parser -r FILE")
        }
        if hasLoadedDefault, host.isLoaded(profile) { return }
        let task = loading ?? Task { await self.loadDefault(on: host) }
        loading = task
        try await task.value.get()
    }

    private func loadDefault(on host: Host) async -> Result<Void, SwarmError> {
        defer { loading = nil }
        do throws(SwarmError) {
            try await runParser(on: host)
            hasLoadedDefault = true
            return .success(())
        } catch {
            return .failure(
                SwarmError(
                    .failedPrecondition,
                    "failed to load the AppArmor profile \(AppArmorProfile.defaultName): \(error.message); "
                        + "repair the host's apparmor package, or run the container with AppArmor disabled"))
        }
    }

    private func runParser(on host: Host) async throws(SwarmError) {
        let (source, log) = (directory + "/apparmor-profile", directory + "/apparmor-parser.log")
        try ProtectedRecord.write(Data(AppArmorProfile.defaultSource(pinsABI: host.hasABI3).utf8), to: source)
        unsafe unlink(log)
        let parser = try Program(host.parser, ["--replace", "--skip-cache", source], environment: [])
            .startDetached(logFile: log)
        let outcome = try await BlockingWork.run { parser.wait(timeout: Self.parserTimeout, output: .keepFirst(0)) }
        guard !outcome.succeeded else { return }
        let output = (TextFile.read(log) ?? "").split(separator: "\n").suffix(3).joined(separator: " ")
        throw SwarmError(.failedPrecondition, "\(host.parser) failed: \(output.isEmpty ? "no output" : output)")
    }
}
