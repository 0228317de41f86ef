import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct ServiceUpdaterTests {
    private let seen = Service(id: "svc", version: ObjectVersion(index: 1), spec: ServiceSpec(name: "web"))

    /// The versions that were sent, and the error. `change` is what happens to the service before each write.
    private func update(_ change: @escaping (inout Service) -> Void) async -> (sent: [UInt64], error: SwarmError.Code?)
    {
        var stored = seen
        var sent: [UInt64] = []
        let updater = ServiceUpdater(
            read: { _ in stored },
            write: { service throws(SwarmError) in
                change(&stored)
                sent.append(service.version.index)
                guard service.version == stored.version else {
                    throw SwarmError(.outdatedVersion, "update out of sequence")
                }
                return []
            })
        do {
            _ = try await updater.update(seen)
            return (sent, nil)
        } catch {
            return (sent, error.code)
        }
    }

    @Test func `a change of status alone is retried`() async {
        let result = await update { $0.version.index = 2 }
        #expect(result.sent == [1, 2] && result.error == nil)
    }

    @Test func `another client's change is not overwritten`() async {
        let changed = await update { ($0.version.index, $0.spec) = (2, ServiceSpec(name: "other")) }
        #expect(changed.sent == [1] && changed.error == .outdatedVersion)
        let changedBack = await update { ($0.version.index, $0.previousSpec) = (3, ServiceSpec(name: "other")) }
        #expect(changedBack.sent == [1] && changedBack.error == .outdatedVersion)
    }

    @Test func `the retries are limited`() async {
        let result = await update { $0.version.index += 1 }
        #expect(result.sent == [1, 2, 3, 4, 5] && result.error == .outdatedVersion)
    }
}
