package import SwarmModel

/// An entry of `GET /swarmd/pulls`: an image that a task waits for.
package struct NodePull: Sendable, Equatable, Codable {
    package var node: String
    package var image: String
    package var progress: ImagePullProgress

    package init(node: String, image: String, progress: ImagePullProgress) {
        (self.node, self.image, self.progress) = (node, image, progress)
    }

    enum CodingKeys: String, CodingKey { case node = "Node", image = "Image", progress = "Progress" }
}
