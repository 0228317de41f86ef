import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

/// What `docker ps` and `docker inspect` show of containers.
@Suite struct ContainerDocumentsTests {
    private static func text(_ document: JSONValue) throws -> String {
        String(decoding: try OrderedJSON.encode(document), as: UTF8.self)
    }

    private static func info(_ standalone: StandaloneContainer? = nil, state: ContainerState = .running) -> ContainerInfo {
        var info = ContainerInfo(
            id: "c", name: "c", image: "i", imageID: "i", labels: [:], state: state, createdAt: .zero)
        var request = ContainerRequest(
            id: "c", name: "c", image: "i", spec: ContainerSpec(), network: .namespace(path: "/n"))
        request.standalone = standalone
        info.request = request
        return info
    }

    @Test func `a task has its image's ports where its networks have a way out`() throws {
        func ports(_ networks: Bool...) throws -> String {
            var info = Self.info()
            info.imagePorts = ["80/tcp"]
            var task = SwarmTask(id: "t")
            task.networksAttachments = networks.map { isInternal in
                NetworkAttachment(network: AttachedNetwork(id: "n", spec: NetworkSpec(name: "n", isInternal: isInternal)))
            }
            let summary = ContainerDocuments(info: info, task: task, now: .zero).summary
            return try Self.text(summary["Ports"] ?? .null)
        }
        let shown = #"[{"PrivatePort":80,"Type":"tcp"}]"#
        #expect(try ports() == shown)
        #expect(try ports(true, false) == shown)
        #expect(try ports(true) == "[]")
    }

    @Test func `in the middle of a restart the last end is shown`() throws {
        var documents = ContainerDocuments(info: Self.info(StandaloneContainer(), state: .created), now: .zero)
        documents.info.exitCode = 3
        documents.isRestarting = true
        #expect(try Self.text(documents.summary).contains(#""Status":"Restarting (3) "#))
    }

    @Test func `who has left none is on no network`() throws {
        var standalone = StandaloneContainer()
        standalone.networkMode = "none"
        func summary(_ standalone: StandaloneContainer) throws -> String {
            try Self.text(ContainerDocuments(info: Self.info(standalone), now: .zero).summary)
        }
        #expect(try summary(standalone).contains(#""Networks":{"none":"#))
        standalone.hasLeftNone = true
        #expect(try summary(standalone).contains(#""Networks":{}"#))
    }

    @Test(arguments: ["?", "/?", "a", "a b", "_a", ""])
    func `a name that cannot be is refused as it was given`(name: String) throws {
        let error = #expect(throws: SwarmError.self) { try ContainerCreation.checkName(name) }
        #expect(error?.message.hasPrefix("Invalid container name (\(name)), only") == true)
        try ContainerCreation.checkName("/ab")
    }
}
