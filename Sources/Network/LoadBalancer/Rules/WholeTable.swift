/// The complete content of an nftables table, for when the kernel's version of it is missing or unknown.
package struct WholeTable: Sendable {
    /// With the family, such as `inet swarmd`.
    let name: String
    let content: String

    package init(name: String, content: String) { (self.name, self.content) = (name, content) }

    /// One transaction, for a namespace without traffic or a table without NAT.
    package var creation: String { definition(as: name) }

    /// The transactions that replace any earlier version of the table without losing a connection.
    ///
    /// A packet that is in a table while it is deleted finds its maps empty, and is not translated. A temporary copy
    /// therefore serves meanwhile. Of two NAT chains with the same priority the newer one runs first, and the other is
    /// skipped once the packet is translated. So no packet depends on the table that a transaction deletes.
    package var transactions: [String] { [definition(as: Self.copy(of: name)), creation, cleanup] }

    /// Removes the temporary copy.
    package var cleanup: String { Self.deletion(of: Self.copy(of: name)) }

    /// Removes a table, and any copy that a killed daemon has left.
    package static func removal(of name: String) -> String { deletion(of: name) + deletion(of: copy(of: name)) }

    private func definition(as name: String) -> String { Self.deletion(of: name) + "table \(name) {\n\(content)}\n" }
    private static func copy(of name: String) -> String { name + "_next" }
    /// Succeeds whether the table exists or not.
    private static func deletion(of name: String) -> String { "table \(name)\ndelete table \(name)\n" }
}
