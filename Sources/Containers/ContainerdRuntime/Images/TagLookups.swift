import SwarmCore

/// How long a starting task waits for a registry to resolve a tag whose image is already on the node.
struct TagLookupTimeouts: Sendable {
    var normal = Duration.seconds(3)
    /// After the registry needed longer than `normal` for an answer.
    var slow = Duration.seconds(10)
    /// After the registry did not answer in time. This is long enough to notice that it is back.
    var unresponsive = Duration.milliseconds(500)
    /// A lookup that no task waits for any more continues until then, to measure the registry.
    var lookup = Duration.seconds(30)

    /// The timeout for a registry whose last lookup ended after `elapsed`.
    func next(answered: Bool, elapsed: Duration) -> Duration {
        guard answered else { return elapsed > unresponsive ? unresponsive : normal }
        return elapsed <= normal ? normal : elapsed <= slow ? slow : unresponsive
    }
}

/// Resolves tags for starting tasks. Concurrent tasks share one lookup, and none waits beyond that lookup's timeout.
///
/// Results are not cached: a task that starts after a push must get the pushed image.
actor TagLookups {
    typealias Outcome = Result<String, SwarmError>

    private struct Lookup {
        var number: Int
        var waiters: [CheckedContinuation<Outcome, Never>] = []
        var timedOut: SwarmError?
    }

    private let timeouts: TagLookupTimeouts
    private var lookups: [String: Lookup] = [:]
    private var count = 0
    /// The timeouts of the registries that do not have the normal one.
    private var timeoutsByRegistry: [String: Duration] = [:]
    private static let maximumRegistries = 1024

    init(timeouts: TagLookupTimeouts = TagLookupTimeouts()) { self.timeouts = timeouts }

    /// Returns the digest that `resolve` finds. It is not called if a lookup with the same key is under way.
    func digest(
        _ key: String, registry: String, resolve: @escaping @Sendable () async throws(SwarmError) -> String
    ) async -> Outcome {
        if lookups[key] == nil { start(key, registry, resolve) }
        if let error = lookups[key]?.timedOut { return .failure(error) }
        return await withCheckedContinuation { lookups[key]?.waiters.append($0) }
    }

    /// Sets the registry's timeout by how its latest lookup went.
    func record(_ registry: String, answered: Bool, elapsed: Duration) {
        let next = timeouts.next(answered: answered, elapsed: elapsed)
        if timeoutsByRegistry.count >= Self.maximumRegistries { timeoutsByRegistry.removeAll() }
        timeoutsByRegistry[registry] = next == timeouts.normal ? nil : next
    }

    private func start(
        _ key: String, _ registry: String, _ resolve: @escaping @Sendable () async throws(SwarmError) -> String
    ) {
        count += 1
        let (number, start) = (count, ContinuousClock.now)
        let timeout = timeoutsByRegistry[registry] ?? timeouts.normal
        lookups[key] = Lookup(number: number)
        let work = Task { () -> Outcome in
            do throws(SwarmError) { return .success(try await resolve()) } catch { return .failure(error) }
        }
        let timer = Task {
            guard (try? await Task.sleep(until: start + timeout)) != nil else { return }
            expire(key, number, registry, after: timeout)
            guard (try? await Task.sleep(until: start + timeouts.lookup)) != nil else { return }
            work.cancel()
        }
        Task {
            let outcome = await work.value
            timer.cancel()
            finish(key, registry, outcome, elapsed: .now - start)
        }
    }

    private func expire(_ key: String, _ number: Int, _ registry: String, after timeout: Duration) {
        guard let lookup = lookups[key], lookup.number == number else { return }
        let error = SwarmError(
            .deadlineExceeded, "\(registry) did not answer within \(GoDuration.format(timeout.wholeNanoseconds))")
        lookups[key] = Lookup(number: number, timedOut: error)
        timeoutsByRegistry[registry] = timeouts.unresponsive
        for waiter in lookup.waiters { waiter.resume(returning: .failure(error)) }
    }

    private func finish(_ key: String, _ registry: String, _ outcome: Outcome, elapsed: Duration) {
        var answered = true
        if case .failure(let error) = outcome { answered = !error.isRegistryOutage }
        record(registry, answered: answered, elapsed: elapsed)
        for waiter in lookups.removeValue(forKey: key)?.waiters ?? [] { waiter.resume(returning: outcome) }
    }
}

extension SwarmError {
    /// Whether a registry could not be reached or is overloaded, as opposed to having rejected the request.
    var isRegistryOutage: Bool { code == .unavailable || code == .deadlineExceeded }
}
