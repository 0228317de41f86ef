import Execution
import SwarmCore

/// The calls with which nodes share images.
enum ImageCalls {
    /// Any node to a manager: where is the image of one of my tasks?
    static let locate: String = "images.locate"
    /// A holder to a manager: may that node have this image?
    static let authorize: String = "images.authorize"
    /// Any node to a manager: must I keep these images?
    static let removal: String = "images.removal"
    /// Any node to a holder, or to a manager that relays it. The answer is the bytes themselves.
    static let read: String = "images.read"
    static let names: Set<String> = [locate, authorize, removal, read]

    /// A manager to any node: which images do you offer?
    static let inventory: NodeCall<InventoryRequest, ImageInventory> = NodeCall("image-inventory")
    /// The leader to any node: fetch this image. The answer is false while the fetch is in progress.
    static let copy: NodeCall<String, Bool> = NodeCall("image-copy")

    struct Locate: Codable, Sendable {
        var image: String
        var architecture: String
        var thorough: Bool
    }

    struct Authorize: Codable, Sendable {
        var image: String
        var node: String
    }

    struct InventoryRequest: Codable, Sendable {
        /// Nil asks for all.
        var image: String?
    }

    static func key(_ name: String) throws(SwarmError) -> ImageKey {
        guard let key = ImageKey(name) else { throw SwarmError(.invalidArgument, "invalid image reference in a call") }
        return key
    }
}
