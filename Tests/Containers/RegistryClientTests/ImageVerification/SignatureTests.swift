import NIOHTTP1
import RegistryClient
import SwarmCore
import SwarmModel
import Testing

/// The result for the repository's image, with the registry's address and the digest replaced by words.
private func result(_ repository: SignedRepository, trusting samples: CosignSample...) async throws -> String {
    var result = ""
    try await FakeRegistry.with(repository.reply) { registry in
        result = try await verify("\(registry.host)/app:1", ImagePolicy(keys: samples.map(\.publicKey)))
            .replacing(registry.host, with: "HOST").replacing(repository.digest, with: "DIGEST")
    }
    return result
}

private let pinned = "HOST/app:1@DIGEST"

@Suite struct SignatureTests {
    @Test(arguments: [CosignSample.p256, .p384, .rsa], [true, false])
    func `a signature counts only for its key and its digest`(sample: CosignSample, isBundle: Bool) async throws {
        var (signed, copied) = (SignedRepository(), SignedRepository(manifest: CosignSample.manifest + "\n"))
        if isBundle {
            signed.addBundle(sample.bundle)
            copied.addBundle(sample.bundle)
        } else {
            signed.addClassicSignature(sample)
            copied.addClassicSignature(sample)
        }
        let other = sample.publicKey == CosignSample.p256.publicKey ? CosignSample.p384 : .p256
        #expect(try await result(signed, trusting: other, sample) == pinned)
        #expect(try await result(signed, trusting: other).hasSuffix("it is not signed with a trusted key"))
        #expect(try await result(copied, trusting: sample).hasSuffix("its signature was made for another digest"))
    }

    @Test func `a payload that was changed to name another digest is rejected`() async throws {
        var repository = SignedRepository(manifest: CosignSample.manifest + "\n")
        var sample = CosignSample.p256
        sample.payload.replace(SignedRepository().digest, with: repository.digest)
        repository.addClassicSignature(sample)
        #expect(try await result(repository, trusting: .p256).hasSuffix("it is not signed with a trusted key"))
    }

    @Test(arguments: [CosignSample.attestation, "{}", "not JSON"])
    func `an attestation or a malformed bundle is no signature`(bundle: String) async throws {
        var repository = SignedRepository()
        repository.addBundle(bundle)
        #expect(try await result(repository, trusting: .p256).hasSuffix("it has no cosign signature"))
    }

    @Test func `a signature is found on the second page of the referrers API`() async throws {
        var repository = SignedRepository()
        let path = "referrers/\(repository.digest)"
        repository.addClassicSignature(.rsa)
        repository.addBundle(CosignSample.attestation, listedAt: path)
        repository.documents[path]?.headers = [("link", "</v2/app/\(path)?page=2>; rel=\"next\"")]
        repository.addBundle(CosignSample.p256.bundle, listedAt: path + "?page=2")
        #expect(try await result(repository, trusting: .p256) == pinned)
    }

    @Test func `a registry that fails causes a refusal`() async throws {
        var repository = SignedRepository()
        repository.documents[repository.tagPrefix + ".sig"] = .init(status: .forbidden)
        #expect(try await result(repository, trusting: .p256).contains("but it could not be checked"))
        repository.documents = [:]
        #expect(try await result(repository, trusting: .p256).contains("the tag could not be resolved"))
    }

    @Test func `the request's login is used for the signature`() async throws {
        var signed = SignedRepository()
        signed.addBundle(CosignSample.p256.bundle)
        let answer: FakeRegistry.Answer = { [signed] request in
            guard request.header("authorization") == "Basic " + Base64.string(Array("ann:s3cret".utf8)) else {
                return .init(status: .unauthorized, headers: [("www-authenticate", "Basic realm=\"test\"")])
            }
            return signed.reply(request)
        }
        try await FakeRegistry.with(answer) { registry in
            let (image, policy) = (
                "\(registry.host)/app@\(signed.digest)", ImagePolicy(keys: [CosignSample.p256.publicKey])
            )
            let login = Base64.string(Array(#"{"username":"ann","password":"s3cret"}"#.utf8))
            #expect(try await verify(image, policy, registryAuth: login) == image)
            let anonymous = try await verify(image, policy)
            #expect(anonymous.contains("unauthorized"))
        }
    }

    @Test func `a mirror without the signature does not hide the registry's`() async throws {
        var signed = SignedRepository()
        signed.addBundle(CosignSample.p256.bundle)
        try await FakeRegistry.with(signed.reply) { registry in
            try await FakeRegistry.with(SignedRepository().reply) { mirror in
                var settings = RegistrySettings()
                settings.mirrors = [try RegistryMirror("\(registry.host)=http://\(mirror.host)")]
                let image = "\(registry.host)/app@\(signed.digest)"
                let policy = ImagePolicy(keys: [CosignSample.p256.publicKey])
                #expect(try await verify(image, policy, settings: settings) == image)
                #expect(mirror.requests.contains { $0.path.hasSuffix(".sig") })
            }
        }
    }

    @Test(arguments: [
        "", "[]", "{}", #"{"Allow":"example.com"}"#, #"{"Allow":["example.com"],"RequireDigets":true}"#,
        #"{"Scanner":{"URL":"https://example.com","Tokn":"s3cret"}}"#, #"{"Keys":["s3cret"]}"#,
        #"{"Keys":["-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----"]}"#,
        #"{"Keys":[\#(CosignSample.ed25519Key.debugDescription)]}"#,
    ])
    func `a malformed document is refused`(json: String) {
        let error = #expect(throws: SwarmError.self) { try ImagePolicyDocument.parse(Array(json.utf8)) }
        #expect(error?.code == .invalidArgument)
        #expect(error?.message.contains("s3cret") == false)
    }

    @Test func `a key with Windows line ends is accepted`() throws {
        let key = CosignSample.p256.publicKey.replacing("\n", with: "\r\n")
        #expect(try ImagePolicyDocument.parse(Array(#"{"Keys":[\#(key.debugDescription)]}"#.utf8)).keys == [key])
    }
}
