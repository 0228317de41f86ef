import APITypes
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct ExternalServiceTests {
    @Test(arguments: [
        (["--external-addresses", "192.0.2.5"], true), (["--label", "com.swarmd.external.addresses=192.0.2.5"], true),
        (["--external-addresses="], false), (["--name", "db"], false),
    ])
    func `only outside addresses make the image optional`(words: [String], isOptional: Bool) throws {
        let flags = try FlagParser(ServiceFlags.create).parse(words)
        #expect(ServiceVerbs.create.arguments.isWaived(flags) == isOptional)
    }

    @Test func `the report groups nodes by their verdict`() throws {
        let spec = try ServiceLine.create(
            "--name", "db", "--external-addresses", "192.0.2.6,192.0.2.5", "--ready-tcp", "5432")
        let report = ExternalEndpointReport(
            verdicts: [
                .init(address: "192.0.2.6", node: "n10", isReady: true),
                .init(address: "192.0.2.6", node: "n2", isReady: true),
                .init(address: "192.0.2.6", node: "n3", isReady: false, reason: "refused"),
            ], silentNodes: ["n4"])
        #expect(
            report.lines(for: spec).dropFirst() == [
                "  192.0.2.6  not ready (refused) on n3; ready on n2, n10",
                "  192.0.2.5  not probed: no node has a container on its networks", "  No response from n4",
            ])
    }
}
