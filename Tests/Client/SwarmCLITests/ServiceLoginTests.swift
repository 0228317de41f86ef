import APITypes
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct ServiceLoginTests {
    private func choose(
        _ mode: ServiceLogin.Mode = .automatic, _ need: ServiceLogin.Need = .possible, login: String? = "mine",
        without: ImageAccessReport.Access, with: ImageAccessReport.Access = .granted
    ) async -> ServiceLogin {
        await ServiceLogin.choose(
            mode, need, login: { login }, ask: { ImageAccessReport($0 == nil ? without : with, error: "denied") })
    }

    @Test func `the flags choose the mode`() throws {
        func mode(_ words: String...) throws -> ServiceLogin.Mode {
            ServiceLogin.Mode(try FlagParser(StackVerbs.deploy.flags, interspersed: true).parse(words))
        }
        #expect(try mode() == .automatic)
        #expect(try mode("--with-registry-auth=false") == .never && mode("--strict") == .never)
        #expect(try mode("--strict", "--with-registry-auth") == .always)
    }

    @Test func `a login is sent only if the tasks need it and it helps`() async {
        #expect(await choose(without: .refused).header == "mine")
        #expect(await choose(without: .partial).isAutomatic)
        #expect(await choose(.automatic, .proven, without: .unknown, with: .unknown).header == "mine")
        #expect(await choose(.automatic, .proven, without: .granted).header == nil)
        #expect(await choose(without: .unknown, with: .unknown).header == nil)
        #expect(await choose(without: .partial, with: .partial).header == nil)
        #expect(await choose(.never, without: .refused).header == nil)
        #expect(await choose(.always, .none, without: .granted).header == "mine")
    }

    @Test func `a public image reads no login and asks nobody`() async {
        var calls: Int = 0
        _ = await ServiceLogin.choose(.automatic, .none) {
            calls += 1
            return nil
        } ask: { _ in
            calls += 1
            return ImageAccessReport(.refused)
        }
        #expect(calls == 0)
    }

    @Test func `only a service that no node can start is refused`() async {
        #expect(await choose(login: nil, without: .refused).refusal == "denied")
        #expect(await choose(.always, without: .granted, with: .refused).refusal == "denied")
        #expect(await choose(without: .refused, with: .refused).isRejected)
        #expect(await choose(login: nil, without: .partial).refusal == nil)
        #expect(await choose(login: nil, without: .unknown).refusal == nil)
        #expect(await choose(.never, login: nil, without: .refused).refusal == nil)
    }

    @Test func `the dashboard is not told of flags`() {
        let refused = [(spec: ServiceSpec(name: "web"), login: ServiceLogin(refusal: "denied"))]
        let failure = #expect(throws: CommandFailure.self) { try ServiceLogin.requireAccess(refused, isHosted: true) }
        #expect(failure?.message.contains("under Options") == true && failure?.message.contains("--") == false)
    }
}
