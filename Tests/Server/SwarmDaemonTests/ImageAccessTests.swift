import APITypes
import Execution
import Testing

@testable import SwarmDaemon

@Suite struct ImageAccessTests {
    /// The manager may run no task, and the workers may.
    private func access(
        _ image: String = "r.example/app:1", manager: ImageAccessCheck.Supply?, _ workers: [ImageAccessCheck.Supply?]
    ) throws -> ImageAccessReport.Access {
        let answers: [ImageAccessCheck.Answer] =
            [.init(isManager: true, isEligible: false, supply: manager)]
            + workers.map { .init(isManager: false, isEligible: true, supply: $0) }
        return ImageAccessCheck.access(to: try #require(ImageKey(image)), answers)
    }

    @Test func `only the nodes that may run a task count`() throws {
        #expect(try access(manager: .possible, [.impossible, .impossible]) == .refused)
        #expect(try access(manager: .impossible, [.pulled, .pulled]) == .granted)
        #expect(try access(manager: .impossible, [.possible, .impossible]) == .partial)
        #expect(try access(manager: .impossible, []) == .partial)
    }

    @Test func `a silent node may have the image`() throws {
        #expect(try access(manager: .impossible, [nil, .impossible]) == .partial)
        #expect(try access(manager: nil, [.impossible]) == .partial)
    }

    @Test func `managers share tags, and every node shares digests`() throws {
        let pinned: String = "r.example/app@sha256:" + String(repeating: "0", count: 64)
        #expect(try access(manager: .shared, [.impossible]) == .granted)
        #expect(try access(manager: .impossible, [.shared, .impossible]) == .partial)
        #expect(try access(pinned, manager: .impossible, [.shared, .impossible]) == .granted)
    }
}
