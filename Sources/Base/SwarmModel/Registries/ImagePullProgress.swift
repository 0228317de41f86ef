/// How far a node's pull of one image is. It is never stored.
package struct ImagePullProgress: Sendable, Equatable, Codable {
    /// Compressed bytes, including the layers that the node already had.
    package var bytes: Int64 = 0
    package var totalBytes: Int64 = 0
    package var extractedLayers: Int = 0
    package var layers: Int = 0
    /// Set while all of its remaining layers wait for other pulls.
    package var isWaiting: Bool?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case bytes = "Bytes", totalBytes = "TotalBytes", extractedLayers = "ExtractedLayers", layers = "Layers"
        case isWaiting = "IsWaiting"
    }
}
