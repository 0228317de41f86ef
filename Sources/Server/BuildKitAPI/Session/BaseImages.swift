import SwarmModel
import Synchronization

/// The images that named contexts put in place of a build's base images, and the names that it has used.
package final class BaseImages: Sendable {
    package struct Replacement: Sendable {
        package var image: String
        /// By the same command, so that there is nothing newer to pull.
        package var isBuilt: Bool
    }

    private let replacements: [String: Replacement]
    private let used: Mutex<Set<String>> = Mutex([])

    init(replacing replacements: [String: Replacement] = [:]) {
        self.replacements = Dictionary(replacements.map { (Self.key($0), $1) }) { first, _ in first }
    }

    /// The named contexts that no step has asked for.
    var unused: [String] { used.withLock { Set(replacements.keys).subtracting($0).sorted() } }

    /// An estimate of its memory.
    var heldBytes: Int {
        let names = used.withLock { Array($0) } + replacements.flatMap { [$0.key, $0.value.image] }
        return names.reduce(0) { $0 + $1.utf8.count + 64 }
    }

    /// Nil if the name stands for itself.
    package func replacement(for name: String) -> Replacement? {
        _ = used.withLock { $0.insert(Self.key(name)) }
        return replacements[Self.key(name)]
    }

    /// Whether the build took whatever image had this name at the time.
    func reads(_ name: String) -> Bool {
        replacements[Self.key(name)] == nil && used.withLock { $0.contains(Self.key(name)) }
    }

    private static func key(_ name: String) -> String {
        guard let reference = ImageReference(name), reference.digest == nil else { return name }
        return reference.familiarName + (reference.effectiveTag.flatMap { $0 == "latest" ? nil : ":" + $0 } ?? "")
    }
}
