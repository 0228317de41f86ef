import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct SecurityDefaultsTests {
    @Test(arguments: 0..<64)
    func `capabilities follow Docker's rules for every combination of add and drop`(combination: Int) {
        func names(_ bits: Int, _ spellings: [String]) -> [String] {
            spellings.indices.filter { bits >> $0 & 1 == 1 }.map { spellings[$0] }
        }
        // Bit 0 is ALL, bit 1 a default capability, and bit 2 one that is not granted by default.
        let (add, drop) = (combination & 7, combination >> 3)
        let result = CapabilitySet.resolve(
            add: names(add, ["all", "chown", "CAP_BPF"]), drop: names(drop, ["ALL", "Cap_Chown", "bpf"]),
            available: SpecificationBuilder.defaultCapabilities + ["CAP_BPF", "CAP_SYSLOG"])
        let (addsAll, dropsAll) = (add & 1 != 0, drop & 1 != 0)
        #expect(result.contains("CAP_CHOWN") == (addsAll ? drop & 2 == 0 : add & 2 != 0 || drop & 3 == 0))
        #expect(result.contains("CAP_BPF") == (addsAll ? drop & 4 == 0 : add & 4 != 0))
        #expect(result.contains("CAP_KILL") == (addsAll || !dropsAll))
        #expect(result.contains("CAP_SYSLOG") == addsAll)
        #expect(Set(result).count == result.count)
    }

    @Test func `ALL is every capability that the daemon has`() {
        #expect(Set(SpecificationBuilder.everyCapability) == BoundingSet.current)
    }

    @Test func `a user other than root keeps the permitted set until exec, for file capabilities`() throws {
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"]))
        builder.user = .init(uid: 1000, gid: 1000)
        #expect(try builder.build().process.capabilities?.permitted == SpecificationBuilder.defaultCapabilities)
    }

    @Test func `the seccomp filter for arm64 has its own instruction sets and system calls`() {
        let filter = SeccompProfile.standard(for: [], on: .arm64)
        #expect(filter.architectures == ["SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"])
        let names = filter.syscalls.flatMap(\.names)
        #expect(names.contains("set_tls") && !names.contains("arch_prctl"))
    }

    @Test(
        arguments: [
            (nil, false, "swarmd-default"), (nil, true, "unconfined"),
            (SecurityProfile(mode: "default"), false, "swarmd-default"),
            (SecurityProfile(mode: "disabled"), false, "unconfined"),
            (SecurityProfile(mode: "custom", profile: "mine"), true, "mine"),
        ] as [(SecurityProfile?, Bool, String)])
    func `the AppArmor profile is set only on a host with AppArmor`(
        requested: SecurityProfile?, isPrivileged: Bool, expected: String
    ) throws {
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"]))
        builder.request.spec.privileges = Privileges(appArmor: requested)
        builder.request.standalone = StandaloneContainer()
        builder.request.standalone?.isPrivileged = isPrivileged
        #expect(try builder.build().process.apparmorProfile == nil)
        builder.hasAppArmor = true
        #expect(try builder.build().process.apparmorProfile == expected)
    }
}

/// The host is a directory, and its parser a script that adds the profile to the list.
@Suite struct AppArmorTests {
    private static let list = "sys/kernel/security/apparmor/profiles"
    private let scratch: ScratchDirectory

    init() throws {
        scratch = try ScratchDirectory()
        scratch.shell(
            """
            mkdir -p sys/kernel/security/apparmor sys/module/apparmor/parameters sbin
            echo Y >sys/module/apparmor/parameters/enabled; echo 'docker-default (enforce)' >\(Self.list)
            """)
        setParser("echo run >>runs; echo \"swarmd-default (enforce)\" >>\(Self.list)")
    }

    private func setParser(_ script: String) {
        scratch.shell("printf '#!/bin/sh\\ncd %s\\n%s\\n' \"$PWD\" '\(script)' >sbin/apparmor_parser; chmod +x sbin/*")
    }

    private func makeLoader() throws -> AppArmorLoader {
        let host = try #require(AppArmorLoader.Host(root: scratch.path))
        return AppArmorLoader(directory: scratch.path, host: host)
    }

    @Test(arguments: ["echo N >sys/module/apparmor/parameters/enabled", "rm sbin/*", "rm -r sys/kernel"])
    func `AppArmor needs the kernel's support and the parser`(change: String) {
        #expect(AppArmorLoader.Host(root: scratch.path) != nil)
        scratch.shell(change)
        #expect(AppArmorLoader.Host(root: scratch.path) == nil)
    }

    @Test func `the default profile is loaded once by each daemon, and again when it is gone`() async throws {
        let loader = try makeLoader()
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<5 { group.addTask { try await loader.prepare("swarmd-default") } }
        }
        #expect(scratch.shell("cat runs") == "run")
        scratch.shell(": >\(Self.list)")
        try await loader.prepare("swarmd-default")
        try await makeLoader().prepare("swarmd-default")
        #expect(scratch.shell("cat runs") == "run run run")
    }

    @Test func `a parser's failure is reported with its output`() async throws {
        setParser("echo no permission; exit 1")
        let loader = try makeLoader()
        let error = await #expect(throws: SwarmError.self) { try await loader.prepare("swarmd-default") }
        #expect(error?.message.contains("no permission") == true)
    }

    @Test func `another profile must be loaded already`() async throws {
        let loader = try makeLoader()
        try await loader.prepare("docker-default")
        try await loader.prepare("unconfined")
        let error = await #expect(throws: SwarmError.self) { try await loader.prepare("docker") }
        #expect(error?.message.hasPrefix("AppArmor profile \"docker\" is not loaded") == true)
    }

    @Test(arguments: [true, false])
    func `the real parser compiles the default profile`(pinsABI: Bool) {
        let source = AppArmorProfile.defaultSource(pinsABI: pinsABI)
        scratch.shell("cat >profile <<'END'\n\(source)\nEND")
        let parser = "/sbin/apparmor_parser --skip-kernel-load --skip-cache --kernel-features /etc/apparmor.d/abi/3.0"
        let output = scratch.shell("\(parser) --ofile compiled profile && test -s compiled && echo compiled")
        #expect(output.hasSuffix("compiled"))
    }
}
