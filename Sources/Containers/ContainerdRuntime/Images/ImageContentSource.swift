import Ports
import RegistryClient
import SwarmCore
import SwarmModel

/// Where a pull reads an image: a registry, or other nodes. All content is verified against its digest.
protocol ImageContentSource: Sendable {
    /// The image, for messages.
    var imageName: String { get }
    func readManifest(_ manifest: BlobDescriptor) async throws(SwarmError) -> [UInt8]
    func readConfiguration(_ configuration: BlobDescriptor) async throws(SwarmError) -> [UInt8]
    /// Reads nothing if the content store has the layer.
    func store(
        _ layer: BlobDescriptor, with writer: ContentWriter, report: @escaping PullFlights.Report
    ) async throws(SwarmError) -> ContentWriter.Written
}

struct RegistryContent: ImageContentSource {
    let documents: RegistryDocuments

    private var repository: Repository { documents.repository }
    var imageName: String { repository.reference.familiar }

    func readManifest(_ manifest: BlobDescriptor) async throws(SwarmError) -> [UInt8] {
        try await documents.manifest(manifest)
    }

    func readConfiguration(_ configuration: BlobDescriptor) async throws(SwarmError) -> [UInt8] {
        try await documents.configuration(configuration)
    }

    func store(
        _ layer: BlobDescriptor, with writer: ContentWriter, report: @escaping PullFlights.Report
    ) async throws(SwarmError) -> ContentWriter.Written {
        let meter: ProgressMeter = ProgressMeter("Downloading", layer.shortID, total: layer.size, report: report)
        let source: String = "containerd.io/distribution.source.\(repository.reference.domain)"
        return try await writer.write(
            total: layer.size, expected: layer.digest, labels: [source: repository.reference.path]
        ) { sink in
            try await repository.download(layer) { bytes in
                try await sink.write(bytes)
                await meter.advance(bytes.count)
            }
            await report(ImageProgress(status: "Verifying Checksum", id: layer.shortID))
        }
    }
}
