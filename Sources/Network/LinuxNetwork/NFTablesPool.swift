import LoadBalancer
import Overlay
import SwarmCore

/// The libnftables contexts of the most recently used namespaces. Each costs a thread and about 650 KiB.
struct NFTablesPool {
    private static let contextsMax: Int = 6

    /// The most recently used one is last.
    private var contexts: [(namespace: String?, context: NFTablesContext)] = []

    /// Runs commands as one transaction, and returns what they print.
    @discardableResult mutating func run(_ commands: String, in namespace: String?) throws(SwarmError) -> String {
        let context: NFTablesContext
        if let index = contexts.firstIndex(where: { $0.namespace == namespace }) {
            context = contexts.remove(at: index).context
        } else {
            context = try NFTablesContext(namespace: namespace)
        }
        if contexts.count >= Self.contextsMax { contexts.removeFirst() }
        contexts.append((namespace, context))
        return try context.run(commands)
    }

    /// Replaces a table that may be carrying traffic.
    mutating func replace(_ table: WholeTable, in namespace: String?) throws(SwarmError) {
        do throws(SwarmError) {
            for transaction in table.transactions { try run(transaction, in: namespace) }
        } catch {
            _ = try? run(table.cleanup, in: namespace)
            throw error
        }
    }

    /// A context keeps its namespace alive.
    mutating func close(_ namespace: String) { contexts.removeAll { $0.namespace == namespace } }
}
