import LibCrypto
import NIOHTTP1
import RegistryClient
import SwarmCore
import SwarmModel
import Testing

/// The documents of the repository `app`, with one image under the tag `1`.
struct SignedRepository: Sendable {
    let digest: String
    /// By path below `/v2/app/`, with the query if there is one.
    var documents: [String: FakeRegistry.Reply] = [:]

    init(manifest: String = CosignSample.manifest) {
        digest = SHA256.digest(of: Array(manifest.utf8))
        let headers = [("content-type", MediaType.ociManifest), ("docker-content-digest", digest)]
        for name in ["1", digest] {
            documents["manifests/\(name)"] = .init(headers: headers, body: Array(manifest.utf8))
        }
    }

    var tagPrefix: String { "manifests/" + digest.replacing(":", with: "-") }

    mutating func addClassicSignature(_ sample: CosignSample) {
        let manifest = addLayer(
            sample.payload, type: "application/vnd.dev.cosign.simplesigning.v1+json",
            annotations: #"{"dev.cosignproject.cosign/signature":"\#(sample.signature)"}"#)
        documents[tagPrefix + ".sig"] = .init(body: manifest)
    }

    /// Lists the bundle at `path`, by default under the tag for registries without the referrers API.
    mutating func addBundle(_ bundle: String, listedAt path: String? = nil) {
        let manifest = addLayer(bundle, type: "application/vnd.dev.sigstore.bundle.v0.3+json")
        let name = SHA256.digest(of: manifest)
        documents["manifests/\(name)"] = .init(body: manifest)
        let index = #"{"manifests":[{"digest":"\#(name)","artifactType":"application/vnd.oci.empty.v1+json"}]}"#
        documents[path ?? tagPrefix] = .init(body: Array(index.utf8))
    }

    /// Returns a manifest that holds the layer.
    private mutating func addLayer(_ content: String, type: String, annotations: String = "{}") -> [UInt8] {
        let bytes = Array(content.utf8)
        let name = SHA256.digest(of: bytes)
        documents["blobs/\(name)"] = .init(body: bytes)
        let layer =
            #"{"mediaType":"\#(type)","digest":"\#(name)","size":\#(bytes.count),"annotations":\#(annotations)}"#
        return Array(#"{"layers":[\#(layer)]}"#.utf8)
    }

    func reply(_ request: FakeRegistry.Request) -> FakeRegistry.Reply {
        guard request.path != "/v2/" else { return .init() }
        let path = request.path.dropFirst("/v2/app/".count) + (request.query.isEmpty ? "" : "?" + request.query)
        return documents[String(path)] ?? .init(status: .notFound)
    }
}

/// Verifies an image under one policy. Returns the pinned image and a line for each warning, or the refusal's message.
func verify(
    _ image: String, _ policy: ImagePolicy, settings: RegistrySettings = .init(), registryAuth: String? = nil,
    fetch: @escaping ImageVerifier.Fetch = { _ in }
) async throws -> String {
    let name = StoredImagePolicy.resourceName(stack: nil)
    let resource = CustomResource(id: "id", spec: try CustomResourceSpec(name: name, policy))
    let requirements = try ImageRequirements(stack: nil) { [name: resource][$0] }
    let verifier = try ImageVerifier(
        settings: settings, registryAuth: registryAuth, stack: "shop", service: "shop_web", fetch: fetch)
    do {
        let (pinned, warnings) = try await verifier.verify(image, against: requirements)
        return await ([pinned] + warnings + verifier.warnings(about: pinned, under: requirements))
            .joined(separator: "\n")
    } catch {
        #expect(error.code == .permissionDenied)
        return error.message
    }
}
