/// One item of `allow.from` or `allow.to`.
package protocol NetworkRule: Sendable, Hashable, CustomStringConvertible {
    /// Nil allows every port and every protocol.
    var ports: RulePorts? { get }

    init(_ text: String) throws(SwarmError)
}

extension NetworkRule {
    package static var maximumCount: Int { 2000 }
    /// The kernel tries ranges one by one, and finds single ports by hash.
    package static var maximumRanges: Int { 32 }
    /// The whole value of a list without rules.
    package static var nobody: String { "none" }

    package static func list(_ text: String) throws(SwarmError) -> [Self] {
        let items: [String] = text.split(separator: ",").map {
            $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }
        guard items != [nobody] else { return [] }
        guard !items.isEmpty else { throw SwarmError(.invalidArgument, "the list is empty") }
        guard items.count <= maximumCount else {
            throw SwarmError(.invalidArgument, "there are more than \(maximumCount) rules")
        }
        guard !items.contains(nobody) else {
            let remedy: String = (try? Self("./none")) == nil ? "" : "; write ./none for a service of that name"
            throw SwarmError(.invalidArgument, "none must stand alone" + remedy)
        }
        let rules: [Self] = try items.map { item throws(SwarmError) in try Self(item) }
        guard rules.count(where: { $0.ports?.range.count ?? 1 > 1 }) <= maximumRanges else {
            throw SwarmError(.invalidArgument, "more than \(maximumRanges) rules have a range of ports")
        }
        return rules
    }
}
