import FoundationEssentials
import Ports
import RegistryClient
import SwarmCore
import SwarmModel

/// An image configuration file (OCI image specification, config.md).
struct ImageFile: Codable, Sendable {
    var created: String?
    var architecture: String
    var os: String
    var variant: String?
    var author: String?
    var config: ImageConfiguration?
    var rootfs: RootFileSystem
    var history: [Step]?
    /// The image that it was made from on the node that made it: Docker's own member.
    var parent: String?

    /// How one layer, or one change without a layer, came to be.
    struct Step: Codable, Sendable {
        var created: String?
        var createdBy: String?
        var author: String?
        var comment: String?
        var emptyLayer: Bool?

        enum CodingKeys: String, CodingKey {
            case created, author, comment, createdBy = "created_by", emptyLayer = "empty_layer"
        }
    }

    struct RootFileSystem: Codable, Sendable {
        var type: String
        var diffIDs: [String]

        enum CodingKeys: String, CodingKey { case type, diffIDs = "diff_ids" }
    }
}

extension ImageFile.RootFileSystem {
    /// Docker and buildah omit the list for an image without layers.
    init(from decoder: any Decoder) throws {
        let members = try decoder.container(keyedBy: CodingKeys.self)
        type = try members.decode(String.self, forKey: .type)
        diffIDs = try members.decodeIfPresent([String].self, forKey: .diffIDs) ?? []
    }
}

extension ImageService {
    static func decode<Value: Decodable>(_ bytes: [UInt8], _ what: String) throws(SwarmError) -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(bytes))
        } catch {
            let cause = (error as? DecodingError)?.words(of: "it") ?? "\(error)"
            throw SwarmError(.invalidArgument, "the image's \(what) is not valid", cause: cause)
        }
    }

    static func encode(_ value: some Encodable) throws(SwarmError) -> [UInt8] {
        do {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return Array(try encoder.encode(value))
        } catch {
            throw SwarmError(.internal, "cannot encode an image file", cause: "\(error)")
        }
    }

    /// The names of the snapshots of a stack of layers (OCI image specification, "Layer ChainID").
    static func chainIDs(_ diffIDs: [String]) -> [String] {
        var chain: [String] = []
        for diffID in diffIDs {
            guard let last = chain.last else {
                chain.append(diffID)
                continue
            }
            chain.append(ContentWriter.digest(of: Array("\(last) \(diffID)".utf8)))
        }
        return chain
    }

    /// The name under which containerd keeps the image: `docker.io/library/busybox:latest`.
    static func canonicalName(_ reference: String) throws(SwarmError) -> String {
        let parsed = try parse(reference)
        guard let digest = parsed.digest else {
            return "\(parsed.repository):\(parsed.tag ?? ImageReference.defaultTag)"
        }
        return "\(parsed.repository)@\(digest)"
    }

    /// The name as people write it, with its tag: `busybox:latest`.
    static func familiarName(_ reference: String) throws(SwarmError) -> String {
        let parsed = try parse(reference)
        return "\(parsed.familiarName):\(parsed.tag ?? ImageReference.defaultTag)"
    }

    private static func parse(_ reference: String) throws(SwarmError) -> ImageReference {
        guard let parsed = ImageReference(reference) else {
            throw SwarmError(.invalidArgument, "invalid reference format: \(reference)")
        }
        return parsed
    }

    /// The steps of `docker history`, with what each put on the disk.
    static func history(_ file: ImageFile, _ sizes: [Int64]) -> [ResolvedImage.HistoryStep] {
        var rest = sizes[...]
        let steps = file.history ?? sizes.map { _ in ImageFile.Step() }
        return steps.map { step in
            let size = step.emptyLayer == true ? 0 : rest.popFirst() ?? 0
            return ResolvedImage.HistoryStep(
                created: step.created.flatMap { Timestamp($0) } ?? .zero, createdBy: step.createdBy ?? "",
                comment: step.comment ?? "", sizeBytes: size)
        }
    }
}
