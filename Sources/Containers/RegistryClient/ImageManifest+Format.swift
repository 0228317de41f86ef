/// Other tools refuse a manifest that mixes Docker's media types with those of OCI.
extension ImageManifest {
    /// A manifest in one format, for layers of any. It is Docker's unless a layer has zstd, which only OCI can name.
    ///
    /// Foreign layers become ordinary ones, because their blobs are stored and pushed with the image.
    package init(configurationDigest: String, size: Int64, layers: [BlobDescriptor]) {
        let isOCI = layers.contains { MediaType.compression(ofLayer: $0.mediaType) == .zstd }
        let converted = layers.map { layer in
            guard let compression = MediaType.compression(ofLayer: layer.mediaType) else { return layer }
            let suffix = compression == .none ? "" : (isOCI ? "+" : ".") + compression.rawValue
            let type = (isOCI ? MediaType.ociLayer : MediaType.dockerLayer) + suffix
            guard type != layer.mediaType else { return layer }
            return BlobDescriptor(mediaType: type, digest: layer.digest, size: layer.size)
        }
        let configurationType = isOCI ? MediaType.ociConfiguration : MediaType.dockerConfiguration
        self.init(
            mediaType: isOCI ? MediaType.ociManifest : MediaType.dockerManifest,
            config: BlobDescriptor(mediaType: configurationType, digest: configurationDigest, size: size),
            layers: converted)
    }

    /// Whether this is a Docker manifest with a layer that its format cannot have, as earlier releases wrote them.
    package var mixesFormats: Bool {
        let allowed = [MediaType.dockerLayer, MediaType.dockerLayer + ".gzip"]
        return mediaType == MediaType.dockerManifest
            && layers.contains { !allowed.contains($0.mediaType) && !$0.mediaType.contains(".foreign.") }
    }
}
