import RegistryClient
import Testing

struct ManifestFormatTests {
    private static let docker = MediaType.dockerLayer
    private static let oci = MediaType.ociLayer

    private func layers(_ types: [String]) -> [BlobDescriptor] {
        types.map { BlobDescriptor(mediaType: $0, digest: "d", size: 1, annotations: ["a": "b"]) }
    }

    private func manifest(_ types: [String]) -> ImageManifest {
        ImageManifest(configurationDigest: "c", size: 1, layers: layers(types))
    }

    @Test func `layers of any format become Docker's`() {
        let foreign = "application/vnd.docker.image.rootfs.foreign.diff.tar.gzip"
        let result = manifest([Self.oci + "+gzip", Self.oci, foreign])
        #expect(result.layers.map(\.mediaType) == [Self.docker + ".gzip", Self.docker, Self.docker + ".gzip"])
        #expect(result.mediaType == MediaType.dockerManifest && !result.mixesFormats)
    }

    @Test func `one zstd layer makes the whole manifest OCI's`() {
        let result = manifest([Self.docker + ".zstd", Self.docker + ".gzip", Self.docker])
        #expect(result.layers.map(\.mediaType) == [Self.oci + "+zstd", Self.oci + "+gzip", Self.oci])
        #expect(result.mediaType == MediaType.ociManifest && result.config.mediaType == MediaType.ociConfiguration)
    }

    @Test func `a manifest that is all Docker's stays as it is`() {
        let config = BlobDescriptor(mediaType: MediaType.dockerConfiguration, digest: "c", size: 1)
        func old(_ types: [String]) -> ImageManifest {
            ImageManifest(mediaType: MediaType.dockerManifest, config: config, layers: layers(types))
        }
        for types in [[], [Self.docker, Self.docker + ".gzip"]] { #expect(manifest(types) == old(types)) }
        #expect(old([Self.oci]).mixesFormats && old([Self.docker + ".zstd"]).mixesFormats)
    }
}
