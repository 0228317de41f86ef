import SwarmCore

/// Names of containers: what Docker allows, and one for who gives none.
extension ContainerCreation {
    /// `[a-zA-Z0-9][a-zA-Z0-9_.-]+`, with or without a slash in front.
    static func checkName(_ name: String) throws(SwarmError) {
        let bare = name.hasPrefix("/") ? name.dropFirst() : name[...]
        guard bare.count > 1, bare.utf8.first?.isAlphanumeric == true, bare.isAlphanumeric(or: "_.-") else {
            throw SwarmError(
                .invalidArgument,
                "Invalid container name (\(name)), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed")
        }
    }

    /// A name for a container whose client gives none: two words, as in Docker.
    static func inventName(using generator: inout some RandomNumberGenerator) -> String {
        let first = [
            "amber", "ancient", "brisk", "bright", "calm", "clever", "cosy", "distant", "early", "fair",
            "gentle",
            "golden", "humble", "idle", "jolly", "keen", "late", "lucid", "mellow", "merry", "nimble",
            "patient",
            "plain", "quiet", "rapid", "rosy", "silent", "silver", "sober", "steady", "sunny", "swift",
            "tidy", "vivid",
            "warm", "wise",
        ]
        let second = [
            "acorn", "anchor", "badger", "beacon", "birch", "brook", "canyon", "cedar", "comet", "coral",
            "cricket",
            "delta", "ember", "falcon", "fern", "fjord", "garnet", "harbour", "heron", "island", "juniper",
            "lagoon",
            "lantern", "maple", "meadow", "otter", "pebble", "plover", "quartz", "raven", "reef", "river",
            "sparrow",
            "thistle", "tulip", "willow",
        ]
        let words = [first, second].map { $0.randomElement(using: &generator) ?? "plain" }
        return words.joined(separator: "_")
    }
}
