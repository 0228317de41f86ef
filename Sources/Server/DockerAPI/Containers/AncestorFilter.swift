import Ports
import SwarmCore
import SwarmModel

/// `docker ps --filter ancestor=…`: the containers of some images, and of those that were committed on top of them.
struct AncestorFilter {
    private var imageIDs: Set<String>
    /// Names that no image of this node has. A task's image is pulled by its digest, and so lacks its tag.
    private let otherNames: [String]

    /// `found` has the ID of each name's image. `parents` has the ID of each image's parent.
    init(_ names: [String], found: [String: String], parents: [String: String]) {
        (imageIDs, otherNames) = (Set(found.values), names.filter { found[$0] == nil })
        let children = Dictionary(grouping: parents, by: \.value)
        var unvisited = Array(imageIDs)
        while let id = unvisited.popLast() {
            for child in children[id] ?? [] where imageIDs.insert(child.key).inserted { unvisited.append(child.key) }
        }
    }

    init(_ names: [String], in store: any ImageStore) async {
        var found: [String: String] = [:]
        for name in Set(names) { found[name] = try? await store.image(name).id }
        let images = found.isEmpty ? [] : (try? await store.images()) ?? []
        self.init(names, found: found, parents: Dictionary(images.map { ($0.id, $0.parentID) }) { first, _ in first })
    }

    func matches(image: String, id: String) -> Bool {
        imageIDs.contains(id) || otherNames.contains { Self.isName($0, of: image, id: id) }
    }

    private static func isName(_ name: String, of image: String, id: String) -> Bool {
        if !name.isEmpty, id == name || id.dropFirst("sha256:".count).hasPrefix(name) { return true }
        guard let asked = ImageReference(name), let own = ImageReference(image), asked.repository == own.repository
        else { return false }
        return asked.digest == nil ? asked.effectiveTag == own.effectiveTag : asked.digest == own.digest
    }
}
