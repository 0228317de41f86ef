/// Divides a resource of the resolver among containers, which nobody can size in advance.
///
/// A `SharedPool` has fixed shares, so a few busy containers would fill it. Here a share shrinks with the free room: a
/// container that is alone gets half of the places, a stack two thirds, and something is always left for the next one.
package struct ElasticShares: Sendable {
    package struct Caller: Sendable, Hashable {
        package let container: String
        package let stack: String?

        package init(container: String, stack: String?) { (self.container, self.stack) = (container, stack) }
    }

    private let places: Int
    private let guaranteed: Int
    private var used = 0
    private var byContainer: [String: Int] = [:]
    private var byStack: [String?: Int] = [:]

    /// Each container gets `guaranteed` places, whatever the others hold.
    package init(places: Int, guaranteed: Int) { (self.places, self.guaranteed) = (places, guaranteed) }

    package var isEmpty: Bool { byContainer.isEmpty && byStack.isEmpty }

    package func hasRoom(for caller: Caller, weight: Int = 1) -> Bool {
        let own = byContainer[caller.container, default: 0]
        let roomOfStack = 2 * (places - used) - byStack[caller.stack, default: 0]
        return own + weight <= max(guaranteed, roomOfStack)
    }

    /// A negative weight gives places back.
    package mutating func add(_ weight: Int, for caller: Caller) {
        used += weight
        Self.add(weight, to: &byContainer[caller.container])
        Self.add(weight, to: &byStack[caller.stack])
    }

    private static func add(_ weight: Int, to total: inout Int?) {
        let sum = (total ?? 0) + weight
        total = sum == 0 ? nil : sum
    }
}
