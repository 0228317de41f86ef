/// The answer of `POST /swarmd/image-availability`. It is empty if tasks can get the image.
package struct ImageAvailabilityReport: Sendable, Codable {
    /// The image is gone.
    package var error: String?
    /// A registry or a node that could have the image did not answer, or only some nodes have it.
    package var warning: String?

    package init(error: String? = nil, warning: String? = nil) { (self.error, self.warning) = (error, warning) }

    enum CodingKeys: String, CodingKey { case error = "Error", warning = "Warning" }
}
