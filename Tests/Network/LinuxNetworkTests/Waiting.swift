import Testing

/// Whether the condition holds within a limit that only a fault reaches, however busy the machine is.
///
/// It sleeps between attempts, because the repairs and watchers that it waits for need a thread of the pool too.
func eventually(_ condition: () -> Bool) async -> Bool {
    let deadline = ContinuousClock.now + .seconds(30)
    while ContinuousClock.now < deadline {
        if condition() { return true }
        try? await Task.sleep(for: .milliseconds(25))
    }
    return condition()
}

/// Records an issue unless the condition ends in time.
func waitWhile(sourceLocation: SourceLocation = #_sourceLocation, _ condition: () -> Bool) async {
    if await !eventually({ !condition() }) { Issue.record("the wait timed out", sourceLocation: sourceLocation) }
}
