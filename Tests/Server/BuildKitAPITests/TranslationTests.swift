import BuildPlanning
import GRPCCore
import SwarmCore
import SwarmModel
import SwiftProtobuf
import Testing

@testable import BuildKitAPI

struct TranslationTests {
    private func translate(
        _ options: [String: String], exporter: String = "moby", _ output: [String: String] = [:]
    ) throws -> SolveTranslation {
        try SolveTranslation(
            .with { $0.exporters = [.with { ($0.type, $0.options) = (exporter, output) }] },
            .with { ($0.frontend, $0.options) = ("dockerfile.v0", options) })
    }

    @Test func `buildx's options become the classic parameters`() throws {
        let options = [
            "build-arg:A:B": "x,\"y\"", "label:l": "", "target": "app", "no-cache": "", "image-resolve-mode": "pull",
            "add-hosts": "a=10.0.0.1,b=::1", "filename": "Dockerfile.dev", "vcs:revision": "abc",
            "local-sessionid:context": "shared",
        ]
        let translation = try translate(options, ["name": "a:1,b,a:1", "push": "true"])
        #expect(
            translation.query.map { "\($0.name)=\($0.value)" } == [
                "extrahosts=a=10.0.0.1", "extrahosts=b=::1", "dockerfile=Dockerfile.dev", "pull=1", "nocache=1",
                "target=app", "t=a:1", "t=b", #"buildargs={"A:B":"x,\"y\""}"#, #"labels={"l":""}"#,
            ])
        #expect(translation.sessions == ["context": "shared"] && translation.folders == ("dockerfile", "context"))
    }

    @Test func `an archive or a repository has the Dockerfile, unless the client offers one`() throws {
        let archive = try translate(["context": "http://buildkit-session/id"])
        #expect(archive.upload == "/id" && archive.folders == (nil, nil))
        let repository = try translate(["context": "https://example.com/a.git", "dockerfilekey": "dockerfile"])
        #expect(repository.query.first?.name == "remote" && repository.folders == ("dockerfile", nil))
    }

    @Test(arguments: [
        ("requestid", "frontend.lint", "--check"), ("context:base", "local:base", "--build-context"),
        ("no-cache", "stage", "--no-cache-filter"), ("platform", "linux/amd64,linux/arm64", "platforms"),
        ("attest:sbom", "", "--sbom"), ("from-the-future", "1", "from-the-future"), ("source", "a/b", "source"),
    ])
    func `an option that cannot be honoured is named`(key: String, value: String, name: String) {
        #expect(#expect(throws: SwarmError.self) { try translate([key: value]) }?.message.contains(name) == true)
    }

    @Test func `a named context is an image, or another build of the client`() throws {
        let call: WireFrontendCall = try .with {
            ($0.frontend, $0.inputs) = (
                "dockerfile.v0", ["0-base": try BuildLink.result(of: "first").result.image.graph]
            )
            $0.options = ["context:base": "input:0-base", "context:alpine": "docker-image://alpine:3"]
        }
        let translation = try SolveTranslation(WireSolve(), call)
        #expect(translation.builds == ["base": "first"] && translation.images == ["alpine": "alpine:3"])
        let bases = BaseImages(replacing: ["a", "b"].reduce(into: [:]) { $0[$1] = .init(image: "new", isBuilt: true) })
        #expect(["docker.io/library/a:latest", "a:1"].map { bases.replacement(for: $0)?.image } == ["new", nil])
        #expect(bases.unused == ["b"] && ["a", "a:1", "c"].map(bases.reads) == [false, true, false])
    }

    @Test func `only an image in the node's store can be the output`() {
        #expect(throws: SwarmError.self) { try translate([:], exporter: "local") }
        #expect(throws: SwarmError.self) { try translate([:], ["compression": "zstd"]) }
        // Only with the exporter `moby` does the client push by itself.
        #expect(throws: SwarmError.self) { try translate([:], exporter: "image", ["push": "true"]) }
    }

    @Test func `a filter that would be ignored prunes nothing`() throws {
        #expect(throws: SwarmError.self) { try CacheTranslation.query(.with { $0.filters = ["type==regular"] }) }
        let query = try CacheTranslation.query(.with { ($0.filters, $0.unusedNanoseconds) = ([""], 60_000_000_000) })
        #expect(query.last?.value == #"{"until":["1m0s"]}"#)
    }

    @Test func `a session is its caller's, from any process`() {
        func key(uid: UInt32 = 1, pid: Int32 = 1, token: String = "a") -> Sessions.Key {
            let credential: Principal.Credential = .token(id: token, name: "ci")
            return .init(
                "id", of: Principal(.unix(uid: uid, gid: 1, pid: pid), role: .deployer, credential: credential))
        }
        #expect(key() == key(pid: 2) && key() != key(uid: 2) && key() != key(token: "b"))
    }

    @Test func `patterns that are not ASCII are encoded`() {
        let metadata = ClientSession.metadata(["plain": ["a b"], "other": ["é", "+"]])
        #expect(
            metadata.map { "\($0.key)=\($0.value)" } == ["plain=a b", "other=%c3%a9", "other=%2b", "other-encoded=1"])
    }

    @Test func `each step ends the one before it, and a failure is the last step's`() {
        var vertices = ProgressVertices(seed: Array(0..<24))
        let time = Timestamp(nanoseconds: 1)
        let first = vertices.status(of: .step(title: "one\nmore"), at: time).vertexes
        _ = vertices.status(of: .layer(id: "x", isCached: true), at: time)
        let second = vertices.status(of: .step(title: "two"), at: time).vertexes
        #expect(first.map(\.name) == ["one"] && first[0].digest.count == 71)
        #expect(second.map(\.hasCompleted) == [true, false] && second.map(\.isCached) == [true, false])
        #expect(vertices.status(of: .output("x"), at: time).logs.map(\.vertex) == [second[1].digest])
        #expect(vertices.end(failure: "no", at: time).vertexes.map { $0.name + $0.error } == ["twono"])
    }
}
