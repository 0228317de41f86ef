import ContainerdRuntime
import Execution
import HostSystem
import RegistryClient
import SwarmCore

/// Runs the fetches that the leader orders. One can outlast many calls, which the leader repeats until it ends.
actor OrderedCopies {
    /// How long one call waits for the fetch.
    static let wait: Duration = .seconds(10)

    private let store: SharedImageStore
    private var fetches: [ImageKey: Task<SwarmError?, Never>] = [:]

    init(_ store: SharedImageStore) { self.store = store }

    /// Returns false while the fetch is in progress.
    func make(_ key: ImageKey) async throws(SwarmError) -> Bool {
        let fetch: Task<SwarmError?, Never> =
            fetches[key]
            ?? Task {
                defer { fetches[key] = nil }
                do throws(SwarmError) { try await store.copy(key) } catch { return error }
                return nil
            }
        fetches[key] = fetch
        let failure: SwarmError?
        do { failure = try await Deadline.run(within: Self.wait, "the fetch") { await fetch.value } } catch {
            return false
        }
        if let failure { throw failure }
        return true
    }
}
