import SwarmCore
import SwarmModel

/// Recognizes a name that was meant to be one of swarmd's options, although its prefix is wrong.
///
/// Other programs have labels and `x-` keys with `swarm` in them. So both parts of the name must resemble ours.
package enum OptionSpelling {
    private static let maximumTypos: Int = 2
    private static let keys: [(key: String, letters: [UInt8])] = ServiceOptionTable.rows.map {
        ($0.key, words(of: $0.key).flatMap { $0 })
    }

    /// The option's label, if this one resembles it or is it.
    package static func label(meantBy label: String) -> String? {
        key(meantBy: label).flatMap { $0 == MeshSettings.key ? nil : ServiceOptionTable.prefix + $0 }
    }

    /// The key of the option, or `mesh`, for a name such as `com.swarm.allow.from` or `x-Swarmd.allow_from`.
    static func key(meantBy name: String) -> String? {
        guard name.utf8.count <= 128 else { return nil }
        let words: [[UInt8]] = words(of: name)
        for count in 1...3 where count < words.count && resemblesPrefix(words.prefix(count).flatMap { $0 }) {
            if words[count].elementsEqual(MeshSettings.key.utf8) { return MeshSettings.key }
            let rest: [UInt8] = words.dropFirst(count).flatMap { $0 }
            let nearest = keys.map { (key: $0.key, distance: EditDistance.between(rest, $0.letters)) }
                .min { $0.distance < $1.distance }
            if let nearest, nearest.distance <= maximumTypos { return nearest.key }
        }
        return nil
    }

    /// A bare `swarm` is the prefix of other programs, as in `swarm.cronjob.schedule` and `swarm.autoscale.max`.
    private static func resemblesPrefix(_ letters: [UInt8]) -> Bool {
        guard (6...16).contains(letters.count) else { return false }
        if letters.suffix(6).elementsEqual("swarmd".utf8) { return true }
        return ["comswarmd", "xswarmd"].contains { EditDistance.between(letters, Array($0.utf8)) <= maximumTypos }
    }

    /// In lower case, without the punctuation between them.
    private static func words(of name: String) -> [[UInt8]] {
        name.lowercased().utf8.split { ".-_/:, ".utf8.contains($0) }.map(Array.init)
    }
}
