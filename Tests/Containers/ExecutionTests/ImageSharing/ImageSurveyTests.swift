import Execution
import SwarmCore
import Testing

private func digest(_ digit: Character) -> String { "sha256:" + String(repeating: digit, count: 64) }
// swift-format-ignore: NeverForceUnwrap
private let tag = ImageKey("app:1")!
// swift-format-ignore: NeverForceUnwrap
private let pinned = ImageKey("app:1@" + digest("a"))!

private func image(_ key: ImageKey, _ digit: Character = "a", at time: Int64 = 0, owner: String? = nil) -> SharedImage {
    SharedImage(
        name: key.name, id: digest("f"), digest: digest(digit), mediaType: "", size: 1, architecture: "amd64",
        namedAt: Timestamp(nanoseconds: time), tagOwner: owner)
}

/// Nodes whose names start with `m` are managers. Nil stands for a node that did not answer.
private func survey(_ nodes: [String: [SharedImage]?], arm: Set<String> = []) -> ImageSurvey {
    var survey = ImageSurvey()
    for (name, images) in nodes {
        survey.add(
            ImageHolder(nodeID: name, hostname: name, isManager: name.hasPrefix("m")),
            images.map { ImageInventory(architecture: arm.contains(name) ? "arm64" : "amd64", images: $0) })
    }
    return survey
}

@Suite struct ImageSurveyTests {
    @Test func keysMatchByTagDigestOrID() {
        #expect(tag.matches(image(ImageKey("docker.io/library/app:1")!)))
        #expect(!tag.matches(image(pinned)))
        #expect(pinned.matches(image(tag)))
        #expect(!pinned.matches(image(tag, "b")))
        #expect(!pinned.matches(image(ImageKey("other:1")!)))
        #expect(ImageKey(digest("f"))!.matches(image(tag)))
        #expect([tag, pinned, ImageKey(digest("f"))!].allSatisfy { ImageKey($0.name) == $0 })
    }

    @Test func onlyManagersResolveTags() {
        let nodes = survey(["m1": [], "w1": [image(tag)]])
        #expect(nodes.locate(tag, architecture: "amd64").image == nil)
        #expect(nodes.locate(pinned, architecture: "amd64").holders.map(\.nodeID) == ["w1"])
    }

    @Test func theNewestOriginalOfATagWins() {
        let nodes = survey([
            "m1": [image(tag, "a", at: 1)], "m2": [image(tag, "b", at: 2)], "m3": [image(tag, "a", at: 3, owner: "m1")],
        ])
        let location = nodes.locate(tag, architecture: "amd64")
        #expect(location.image?.digest == digest("b") && location.image?.tagOwner == "m2")
        #expect(location.holders.map(\.nodeID) == ["m2"])
        #expect(nodes.locate(tag, architecture: "arm64").image == nil)
    }

    @Test func aCopyOfATagOutlivesItsOwnerButNotTheTag() {
        let copy = image(tag, owner: "m1")
        let lost = survey(["m1": nil, "m2": [copy]]).locate(tag, architecture: "amd64")
        #expect(lost.image?.tagOwner == "m1" && lost.silent == ["m1"] && lost.managers == ["m2"])
        #expect(survey(["m1": [], "m2": [copy]]).locate(tag, architecture: "amd64").image == nil)
    }

    @Test func aCopyOfAMovedTagIsMadeAgain() {
        let nodes = survey(["m1": [image(tag, "b")], "m2": [image(tag, "a", owner: "m1")], "w1": []])
        #expect(nodes.copyTargets(for: tag).map(\.nodeID) == ["m2"])
    }

    @Test func copiesGoToManagersOfTheSameArchitectureFirst() {
        let nodes = survey(["m1": [image(pinned)], "m2": [], "m3": [], "m4": nil, "a": []], arm: ["m2"])
        #expect(nodes.copyTargets(for: pinned).map(\.nodeID) == ["m3", "a"])
        #expect(survey(["m1": [image(pinned)], "a": [image(pinned)], "b": []]).copyTargets(for: pinned).isEmpty)
        #expect(survey(["m1": [], "a": []]).copyTargets(for: pinned).isEmpty)
    }

    /// Each node decides at its own moment, and does not hear from some of the others.
    @Test(arguments: 1...200 as ClosedRange<UInt64>) func concurrentRemovalsLeaveTwoCopies(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let names = Array(["m1", "m2", "m3", "a", "b", "c"].shuffled(using: &random).prefix(1 + Int(seed % 6)))
        var (holders, decided) = (Set(names), Set<String>())
        for name in names {
            var seen: [String: [SharedImage]?] = [:]
            for other in names where other == name || Int.random(in: 0..<4, using: &random) > 0 {
                seen[other] = holders.contains(other) ? [image(pinned)] : []
            }
            if !survey(seen).keepers(of: pinned).contains(where: { $0.nodeID == name }) { decided.insert(name) }
            if Bool.random(using: &random) { holders.subtract(decided) }
        }
        #expect(holders.subtracting(decided).count >= min(names.count, ImageSurvey.copies))
    }

    @Test func anotherNameOfTheSameImageIsNoLoss() {
        let query = ImageRemovalQuery(removed: [image(tag)], remaining: [image(pinned)])
        #expect(query.loses(tag) && !query.loses(pinned))
    }
}
