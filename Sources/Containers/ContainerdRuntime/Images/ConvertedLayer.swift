import Archives
import HostSystem
import RegistryClient
import SwarmCore
import Synchronization

/// A second form of a layer in a saved archive, made while it is sent.
///
/// Readers of `manifest.json` judge all layers of an image by the first, so it must not list plain and compressed ones
/// together. The stored layer stays in the archive, because the image's digest depends on it.
struct ConvertedLayer: Sendable {
    private static let folder: String = "converted/"

    let layer: BlobDescriptor
    /// Whether a plain layer becomes gzip, rather than the reverse.
    let compresses: Bool

    var path: String { Self.folder + layer.digest.dropFirst(7) }

    /// Where the archive has the layer that the file at `path` was made from.
    static func original(of path: String) -> String? {
        path.hasPrefix(folder) ? "blobs/sha256/\(path.dropFirst(folder.count))" : nil
    }

    /// The conversion of each layer of an image that needs one.
    ///
    /// The usual mix is a large plain base under the small gzip layers of a build, so those are unpacked. zstd cannot
    /// be unpacked here, so beside it the plain layers are compressed.
    static func plan(_ layers: [BlobDescriptor], _ content: ContentWriter) async throws(SwarmError) -> [Self?] {
        var forms: [String] = []
        for layer in layers { forms.append(Compression.suffix(try await content.prefix(of: layer, count: 4))) }
        let compresses: Bool = forms.contains("+zstd")
        let isMixed: Bool = forms.contains("")
        return zip(layers, forms).map { (layer, form) -> Self? in
            isMixed && form.isEmpty == compresses ? Self(layer: layer, compresses: compresses) : nil
        }
    }

    /// Converts twice, since a tar header needs the size first, and a save must work on a full disk.
    func send(from content: ContentWriter, to deliver: @Sendable ([UInt8]) async throws -> Void) async throws {
        let count = Mutex<Int64>(0)
        try await convert(content) { piece in count.withLock { $0 += Int64(piece.count) } }
        let size: Int64 = count.withLock { $0 }
        try await deliver(TarEncoder.header(TarEntry(name: path, kind: .file, sizeBytes: size)))
        try await convert(content, to: deliver)
        try await deliver(TarEncoder.padding(after: size))
    }

    private func convert(_ content: ContentWriter, to deliver: @Sendable ([UInt8]) async throws -> Void) async throws {
        let plain = LayerCompressor.inflate(content.pieces(of: layer))
        if compresses { return try await LayerCompressor.deflate(plain, to: deliver) }
        while let piece = try await plain.next() { try await deliver(piece) }
    }
}
