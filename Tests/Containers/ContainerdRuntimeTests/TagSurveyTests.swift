import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

@Suite struct TagSurveyTests {
    private func image(
        _ digest: String, at time: Int64, content: String? = nil, architecture: String = "amd64", isCopy: Bool = false
    ) -> TagReport.Image {
        TagReport.Image(
            digest: digest, mediaType: "", size: 1, architecture: architecture, os: "linux",
            layers: [content ?? digest], configuration: ImageConfiguration(), namedAt: Timestamp(nanoseconds: time),
            isShared: true, isCopy: isCopy, isKept: false)
    }

    private func report(
        _ image: TagReport.Image? = nil, _ source: TagState.Source? = .node, versions: [TagReport.Image] = []
    ) -> TagReport {
        var report: TagReport = TagReport()
        (report.image, report.versions) = (image, versions)
        if let image, let source { report.state = TagState(source, digest: image.digest, since: image.namedAt) }
        return report
    }

    private func survey(_ managers: [TagReport?], workers: [TagReport] = [], deployed: [String] = []) -> TagSurvey {
        var survey: TagSurvey = TagSurvey(deployed: deployed)
        for (index, report) in managers.enumerated() { survey.add("m\(index)", isManager: true, report) }
        for (index, report) in workers.enumerated() { survey.add("w\(index)", isManager: false, report) }
        return survey
    }

    @Test func `the last manager to make, pull or push the tag decides`() {
        let (old, new): (TagReport.Image, TagReport.Image) = (image("old", at: 1), image("new", at: 2))
        #expect(survey([report(old), report(new)], deployed: ["old"]).choice?.image == new)
        #expect(survey([report(old), report(new, .registry)]).choice == nil)
        #expect(survey([report(old, .registry), report(new)]).choice?.owner == "m1")
        #expect(survey([report(old)], workers: [report(new)]).choice?.image == old)
    }

    @Test func `a tag that an earlier release has loaded is not pinned`() {
        #expect(survey([report(image("a", at: 1), nil)]).choice == nil)
    }

    @Test func `a tag that is loaded for two architectures is not pinned`() {
        let other: TagReport = report(image("b", at: 1, architecture: "arm64"), nil)
        #expect(survey([report(image("a", at: 2))], workers: [other]).choice == nil)
    }

    @Test func `the same content on another manager keeps the deployed digest`() {
        let reports: [TagReport] = ["a", "b", "c"].enumerated().map { report(image($1, at: Int64($0), content: "x")) }
        let choice: TagSurvey.Choice? = survey(reports, deployed: ["b"]).choice
        #expect(choice?.image.digest == "b" && choice?.holder == "m1" && choice?.owner == "m2")
        #expect(survey(reports).choice?.image.digest == "a")
    }

    @Test func `an older image does not replace the deployed one of a silent manager`() {
        let (stale, copy): (TagReport, TagReport.Image) = (
            report(image("old", at: 1)), image("new", at: 3, isCopy: true)
        )
        #expect(survey([stale, nil], deployed: ["new"]).needsWorkers)
        let workers: [TagReport] = [report(versions: [copy])]
        #expect(survey([stale, nil], workers: workers, deployed: ["new"]).choice?.image == copy)
        let later: TagReport = report(image("later", at: 4))
        #expect(survey([later, nil], workers: workers, deployed: ["new"]).choice?.image.digest == "later")
    }

    @Test func `a copy of the digest that a rollback has restored does not hide the tag`() {
        let owner: TagReport = report(image("new", at: 2), versions: [image("old", at: 1)])
        let other: TagReport = report(versions: [image("old", at: 5, isCopy: true)])
        #expect(survey([owner, other], deployed: ["old"]).choice?.image.digest == "new")
    }

    @Test func `a registry's image costs no call to a worker`() {
        #expect(!survey([report(), report()], deployed: ["a"]).needsWorkers)
    }

    @Test func `the registry's digest is compared with the first that was seen`() {
        var state: TagState = TagState(.node, digest: "own", since: .zero)
        #expect(state.compare(with: "own", hasLogin: false) == .same)
        #expect(state.compare(with: "a", hasLogin: false) == .unknown)
        state.registryDigest = "a"
        #expect(state.compare(with: "a", hasLogin: true) == .unchanged)
        #expect(state.compare(with: "b", hasLogin: true) == .changed)
        state.registryDigest = TagState.absent
        #expect(state.compare(with: "a", hasLogin: false) == .changed)
        #expect(state.compare(with: "a", hasLogin: true) == .unknown)
    }
}
