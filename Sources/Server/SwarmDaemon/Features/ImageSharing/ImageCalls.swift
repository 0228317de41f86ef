import ContainerdRuntime
import Execution
import SwarmCore
import SwarmModel

/// The calls with which nodes share images.
enum ImageCalls {
    /// Any node to a manager: where is the image of one of my tasks?
    static let locate = NodeCall<AnyNode, Locate, ImageLocation>("images.locate")
    /// A holder to a manager: may that node have this image?
    static let authorize = NodeCall<AnyNode, Authorize, Void>("images.authorize", request: .json, response: .empty)
    /// Any node to a manager: must I keep these images?
    static let removal = NodeCall<AnyNode, ImageRemovalQuery, [String: String]>("images.removal")
    /// Any node to a manager: which of these images does a service or a revision name?
    static let uses = NodeCall<AnyNode, ImageUseQuery, [String: ImageUse]>("images.uses")
    /// Any node to a holder, or to a manager that relays it. The answer is the bytes themselves.
    static let read = NodeCall<AnyNode, BlobRead, [UInt8]>(
        "images.read", isSlow: true, request: .json, response: .bytes)

    /// A manager to any node: which images do you offer?
    static let inventory = NodeCall<AnyManager, InventoryRequest, ImageInventory>("nodes.image-inventory")
    /// A manager to any node: what do you have of this image?
    static let presence = NodeCall<AnyManager, String, ImagePresence>("nodes.image-presence")
    /// The leader to any node: fetch this image. The answer is false while the fetch is in progress.
    static let copy = NodeCall<AnyManager, String, Bool>("nodes.image-copy")
    /// A manager to any node: how would you get this image for a task that has no login?
    static let supply = NodeCall<AnyManager, String, ImageAccessCheck.Supply>("nodes.image-supply")
    /// A manager to any node: what do you have under this tag, and of these digests?
    static let tag = NodeCall<AnyManager, TagQuery, TagReport>("nodes.image-tag")
    /// A manager to another: record this about your tag. The answer means nothing.
    static let tagNote = NodeCall<AnyManager, TagNote, Bool>("nodes.image-tag-note")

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

    struct TagQuery: Codable, Sendable {
        var tag: String
        var digests: [String]
    }

    struct TagNote: Codable, Sendable {
        var tag: String
        var state: TagState?
        /// The digest that a client has got for the tag.
        var keep: String?

        func apply(to tags: LocalTags) async throws(SwarmError) {
            let reference: ImageReference = try ImageCalls.reference(tag)
            if let state { try await tags.update(state, of: reference) }
            if let keep { try await tags.keep(keep, of: reference) }
        }
    }

    static func reference(_ tag: String) throws(SwarmError) -> ImageReference {
        guard try key(tag).isTag, let reference = ImageReference(tag) else {
            throw SwarmError(.invalidArgument, "invalid tag in a call")
        }
        return reference
    }

    static func key(_ name: String) throws(SwarmError) -> ImageKey {
        guard let key = ImageKey(name) else { throw SwarmError(.invalidArgument, "invalid image reference in a call") }
        return key
    }
}
