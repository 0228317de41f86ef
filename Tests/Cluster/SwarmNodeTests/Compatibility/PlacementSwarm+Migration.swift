import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

extension PlacementSwarm {
    /// Does what a new leader does first.
    mutating func migrate() {
        commit(StoreMigration(store).actions())
        settle()
    }

    /// Stores the services without the rules that a leader gives to new ones.
    mutating func exempt(_ names: String...) throws {
        for name in names {
            var service = try service(name)
            service.imposedRules = nil
            commit([.update(.service(service))])
        }
        settle()
    }

    /// The level stays at the floor, for one change that begins with this text.
    mutating func expectPending(_ text: String, sourceLocation: SourceLocation = #_sourceLocation) {
        migrate()
        let texts = Exemptions(store).changes().map(\.text)
        #expect(texts.count == 1 && texts[0].hasPrefix(text), "\(texts)", sourceLocation: sourceLocation)
        #expect(store.featureLevel == .floor, sourceLocation: sourceLocation)
    }

    mutating func confirmLevel() throws {
        try submit(LeaderCommand.confirmLevel.request())
        migrate()
        #expect(store.featureLevel == .newest && Exemptions(store).changes().isEmpty)
    }
}
