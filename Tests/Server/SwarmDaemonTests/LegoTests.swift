import APITypes
import ClusterSecurity
import Edge
import Glibc
import HostSystem
import SwarmCore
import Testing

@testable import SwarmDaemon

/// Pebble on loopback, and the settings of an edge that uses it.
private final class TestAuthority {
    static let scripts: String =
        "/" + "\(#filePath)".split(separator: "/").dropLast(3).joined(separator: "/")
        + "/ClusterTests/Scenarios/delivery.d/edge"
    static let secret: String = String(repeating: "c2Vj", count: 12)
    static let now: Timestamp = Timestamp(nanoseconds: 1_800_000_000_000_000_000)

    let folder: String = "/tmp/swarmd-lego-\(UInt64.random(in: 0...UInt64.max))"
    private var settings: EdgeSettings
    private var server: ChildProcess?

    init() throws {
        settings = try EdgeSettings.generate()
        try StateDirectory.make(folder)
        var program: Program = Program("python3", ["-B", Self.scripts + "/authority.py", folder], environment: nil)
        program.errors = .appended(toFile: folder + "/log")
        server = try program.start()
        var request: EdgeSettingsRequest = EdgeSettingsRequest()
        request.directory = String(decoding: server?.read() ?? [], as: UTF8.self)
        request.caCertificates = try text(of: "crt")
        try settings.apply(request)
    }

    deinit {
        server?.kill()
        _ = server?.wait(timeout: nil, output: .keepLast(0))
        try? StateDirectory.remove(folder)
    }

    var transport: ACMETransport {
        ACMETransport(settings: settings, proxy: ProxySettings(), folder: folder + "/order", now: { TestAuthority.now })
    }

    func text(of name: String) throws -> String {
        String(decoding: try UserFile.bytes(folder + "/" + name), as: UTF8.self)
    }

    func write(_ text: String, to name: String) throws {
        try ProtectedFile.replace(folder + "/" + name, with: Array(text.utf8))
        chmod(folder + "/" + name, 0o700)
    }

    func bind(_ secret: String?) throws {
        var request: EdgeSettingsRequest = EdgeSettingsRequest()
        request.environment = secret.map { ["LEGO_EAB_KID": "customer", "LEGO_EAB_HMAC": $0] } ?? [:]
        try settings.apply(request)
    }

    /// `LEGO` names another program than the installed one.
    func lego(_ program: String? = nil, seconds: Int = 120) -> Lego {
        let other: String? = getenv("LEGO").map { String(cString: $0) }
        return Lego(transport: transport, program: program ?? other, timeout: .seconds(seconds))
    }
}

@Suite(.serialized, .enabled(if: Program.find("lego") != nil && Program.find("pebble") != nil, "needs lego and pebble"))
struct LegoTests {
    private let five: String = TestAuthority.scripts + "/lego5.py"

    private func failure(of lego: Lego, _ host: String = "a.example.com") async -> OrderFailure {
        if case .failure(let failure) = await lego.order(host) { return failure }
        return OrderFailure(.refused, "it succeeded")
    }

    @Test func `lego 4 and 5 share one bound account, and the CA can ask for a renewal`() async throws {
        let authority: TestAuthority = try TestAuthority()
        #expect(await failure(of: authority.lego()).message.contains("give LEGO_EAB_KID"))
        try authority.bind(String(repeating: "AAAA", count: 12))
        #expect(await failure(of: authority.lego()).message.contains("check the external account binding"))
        try authority.bind(TestAuthority.secret)
        #expect(try await authority.lego(five).order("a.example.com").get().hosts == ["a.example.com"])
        try authority.bind(nil)
        let chain: String = try await authority.lego().order("a.example.com").get().chain
        let log: String = try authority.text(of: "log")
        #expect(log.contains("now 1 accounts") && !log.contains("now 2 accounts"))

        #expect(await RenewalAdvisor.ask(about: [chain], authority.transport) == [.init(wait: .seconds(600))])
        try authority.write("", to: "revoked")
        #expect(await RenewalAdvisor.ask(about: [chain], authority.transport).map(\.isDue) == [true])
    }

    @Test func `a refusal of any request has its reason and time, and a timeout has lego's messages`() async throws {
        let authority: TestAuthority = try TestAuthority()
        try authority.bind(TestAuthority.secret)
        let rules: [String] = [
            "/dir 503", "/nonce-plz 429", "/sign-me-up 429", "/order-plz 429", "/order-plz 503", "/authZ 429",
            "/chalZ 503", "/finalize-order 503",
        ]
        for rule in rules {
            try authority.write(rule, to: "refuse")
            let refusal: OrderFailure = await failure(of: authority.lego())
            #expect(refusal.kind == .rateLimited(until: TestAuthority.now + .seconds(7200)), "\(rule): \(refusal)")
            #expect(refusal.message.contains("until 2027-01-15T10:00:00Z") && refusal.message.hasSuffix("not today"))
        }

        func sleeper(saying line: String) throws -> String {
            let script: String =
                "#!/bin/sh\n[ $# = 1 ] && exit\necho '2027/01/15 08:00:00 \(line)' >&2\nexec sleep 600\n"
            try authority.write(script, to: "sleeper")
            return authority.folder + "/sleeper"
        }
        let waiting: String = try sleeper(
            saying: "[DEBUG] POST https://127.0.0.1:9/ (status: 429): retrying in 1h0m0s (5 left)")
        #expect(await failure(of: authority.lego(waiting)).message.hasSuffix("429 until 2027-01-15T09:00:00Z"))
        let slow: String = try sleeper(saying: "[INFO] waiting for DNS")
        #expect(await failure(of: authority.lego(slow, seconds: 5)).message.hasSuffix("waiting for DNS"))
    }
}
