import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Warns of the services that look renamed, and makes them wait for their old ones, which Docker Engine cannot.
enum StackRenames {
    static func mark(_ specs: inout StackSpecs, over state: StackState, _ invocation: Invocation) async throws {
        let prunes: Bool = invocation.isOn("prune")
        var marked: StackSpecs = specs
        var warnings: [String] = marked.markRenames(over: state, prunes: prunes, canWait: true)
        if !warnings.isEmpty, try await !invocation.client.isSwarmd() {
            warnings = specs.markRenames(over: state, prunes: prunes, canWait: false)
        } else {
            specs = marked
        }
        for warning in warnings { invocation.console.complain("Warning: " + warning.printable) }
    }
}
