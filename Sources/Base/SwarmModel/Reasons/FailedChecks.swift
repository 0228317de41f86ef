/// The latest health checks of a task have failed, but too few to stop it. Their output is not kept here.
package struct FailedChecks: Sendable, Hashable, Codable {
    /// How many have failed in a row. It is 0 while failures do not count yet.
    package let count: Int
    /// So many failures stop the task.
    package let limit: Int

    package init(count: Int, limit: Int) {
        self.count = count
        self.limit = limit
    }

    /// It fits the column in which lists show errors.
    package var text: String {
        count == 0 ? "health check has not passed" : "health check failed (\(count) of \(limit))"
    }

    enum CodingKeys: String, CodingKey { case count = "Count", limit = "Limit" }
}

extension TaskStatus {
    /// Nil unless the task is starting or running, and has no other trouble.
    package var failingCheck: FailedChecks? {
        err == nil && (state == .starting || state == .running) ? failedChecks : nil
    }
}
