extension Array where Element: Sendable {
    /// Keeps the order. At most `limit` requests are under way, and the next begins as soon as one has ended.
    func concurrentMap<Value: Sendable>(
        limit: Int = StackDeployment.requestsMax, _ request: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (index: Int, value: Value).self) { group in
            var results: [(index: Int, value: Value)] = []
            for (index, element) in enumerated() {
                if index >= limit, let result = try await group.next() { results.append(result) }
                group.addTask { (index, try await request(element)) }
            }
            for try await result in group { results.append(result) }
            return results.sorted { $0.index < $1.index }.map(\.value)
        }
    }
}
