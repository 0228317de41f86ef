/// What a client of the watch stream may see. Clients with an equal one share their lines.
struct Audience: Sendable, Hashable {
    var stacks: VisibleStacks
    /// Errors may quote the output of a health check, which is as private as a log.
    var seesOutput: Bool
}
