import LibCrypto
import NIOHTTP1
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import RegistryClient

@Suite struct UploadTests {
    private static let bytes = [UInt8]("a layer".utf8)
    private static let blob = BlobDescriptor(
        mediaType: MediaType.ociLayer, digest: SHA256.digest(of: bytes), size: Int64(bytes.count))

    private static func read() -> AsyncThrowingStream<[UInt8], any Error> {
        AsyncThrowingStream { continuation in
            for byte in bytes { continuation.yield([byte]) }
            continuation.finish()
        }
    }

    private static func repository(_ registry: FakeRegistry) throws -> Repository {
        let reference = try #require(ImageReference("\(registry.host)/app"))
        return try Repository(reference, for: .push, credentials: nil, settings: RegistrySettings())
    }

    /// A registry that has nothing and takes what it is given at a place of its choice.
    private static func empty(_ request: FakeRegistry.Request, place: String) -> FakeRegistry.Reply {
        switch request.method {
        case .HEAD: .init(status: .notFound)
        case .POST: .init(status: .accepted, headers: [("location", place)])
        case .PUT: .init(status: .created)
        default: .init()
        }
    }

    @Test func `a blob goes whole to the place that the registry names, with its digest`() async throws {
        try await FakeRegistry.with({ Self.empty($0, place: "/elsewhere/7?state=x") }) { registry in
            #expect(try await Self.repository(registry).upload(Self.blob, read: Self.read))
            let put = try #require(registry.requests.last)
            #expect(put.method == .PUT && put.path == "/elsewhere/7")
            #expect(put.query == "state=x&digest=sha256%3A\(Self.blob.digest.dropFirst(7))")
            #expect(put.body == "a layer" && put.header("content-length") == "7")
        }
    }

    @Test func `a blob that the registry has is not sent`() async throws {
        try await FakeRegistry.with({ _ in .init() }) { registry in
            let isSent = try await Self.repository(registry).upload(Self.blob, read: Self.read)
            #expect(!isSent)
            #expect(registry.requests.map(\.method) == [.GET, .HEAD])
        }
    }

    @Test func `an upload that a busy registry refuses begins anew with the first byte`() async throws {
        let puts = Mutex(0)
        try await FakeRegistry.with({ request in
            let isFirst =
                request.method == .PUT
                && puts.withLock { count in
                    count += 1
                    return count == 1
                }
            return isFirst ? .init(status: .serviceUnavailable) : Self.empty(request, place: "/v2/app/blobs/uploads/1")
        }) { registry in
            let repository = try Self.repository(registry)
            #expect(try await repository.upload(Self.blob, read: Self.read))
            #expect(registry.requests.filter { $0.method == .PUT }.map(\.body) == ["a layer", "a layer"])
        }
    }

    @Test func `a token is asked for that may push`() async throws {
        try await FakeRegistry.with({ request in
            if request.path == "/token" { return .init(body: Array("{\"token\":\"t\"}".utf8)) }
            guard request.header("authorization") == "Bearer t" else {
                let realm = "Bearer realm=\"http://\(request.header("host") ?? "")/token\",service=\"s\""
                return .init(status: .unauthorized, headers: [("www-authenticate", realm)])
            }
            return Self.empty(request, place: "/v2/app/blobs/uploads/1")
        }) { registry in
            let repository = try Self.repository(registry)
            #expect(try await repository.upload(Self.blob, read: Self.read))
            try await repository.put(Self.bytes, mediaType: MediaType.ociManifest, as: "1")
            let token = try #require(registry.requests.first { $0.path == "/token" })
            #expect(token.query == "service=s&scope=repository%3Aapp%3Apull%2Cpush")
            #expect(registry.requests.last?.path == "/v2/app/manifests/1")
            #expect(registry.requests.last?.header("content-type") == MediaType.ociManifest)
        }
    }

    @Test func `who we are is not told to another host that takes the blob`() async throws {
        try await FakeRegistry.with({ _ in .init(status: .created) }) { store in
            let place = "http://\(store.host)/bucket"
            try await FakeRegistry.with({ request in
                request.header("authorization") == nil
                    ? .init(status: .unauthorized, headers: [("www-authenticate", "Basic realm=\"r\"")])
                    : Self.empty(request, place: place)
            }) { registry in
                let reference = try #require(ImageReference("\(registry.host)/app"))
                let repository = try Repository(
                    reference, for: .push, credentials: .init(username: "u", password: "p"),
                    settings: RegistrySettings())
                #expect(try await repository.upload(Self.blob, read: Self.read))
                #expect(store.requests.map { $0.header("authorization") } == [nil])
            }
        }
    }
}
