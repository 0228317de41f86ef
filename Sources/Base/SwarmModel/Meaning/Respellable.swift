/// A part of a specification that clients spell in several ways: with empty or absent members, with or without the
/// defaults, and in any order. The store keeps what the client wrote, so that the client can read it back.
///
/// Use ``meansSame(as:)`` to ask whether something changes for a task, and `==` to ask whether the text has changed.
package protocol Respellable: Equatable {
    /// The form that all spellings of one meaning have in common. It is for comparing, not for storing.
    var canonical: Self { get }
    func meansSame(as other: Self) -> Bool
}

extension Respellable {
    package func meansSame(as other: Self) -> Bool { self == other || canonical == other.canonical }
}

/// A part that says nothing if all its members are absent.
package protocol Omissible: Respellable {
    static var blank: Self { get }
}

extension Optional: Respellable where Wrapped: Omissible {
    package var canonical: Wrapped? { self?.canonical.unless(.blank) }
}

extension Equatable {
    /// Nil for the value that holds anyway.
    func unless(_ implied: Self) -> Self? { self == implied ? nil : self }
}

extension Optional where Wrapped: Collection {
    var unlessEmpty: Wrapped? { self?.isEmpty == false ? self : nil }
}

extension Array {
    /// Elements with equal keys keep their order, because the later one may override the earlier one.
    func ordered<Key: Comparable>(by key: (Element) -> Key) -> [Element]? {
        isEmpty ? nil : map { (key($0), $0) }.sorted { $0.0 < $1.0 }.map(\.1)
    }
}

extension [String] {
    /// For a list in which neither order nor repetition counts.
    var asSet: [String]? { isEmpty ? nil : Set(self).sorted() }
}
