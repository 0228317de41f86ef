/// JSON's `{}`. Docker writes a set as an object whose members have no content.
package struct EmptyObject: Sendable, Codable, Equatable {
    package init() {}
}
