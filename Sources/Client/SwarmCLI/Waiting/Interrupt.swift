import Synchronization

#if canImport(Glibc)
    import Glibc
#endif

/// Whether the user has pressed Ctrl-C; set by a signal handler, which may do no more than this.
private let isInterrupted = Atomic<Bool>(false)

/// Ctrl-C as a question instead of the end of the process.
enum Interrupt {
    static func watch(_ signals: [Int32] = [SIGINT]) {
        isInterrupted.store(false, ordering: .relaxed)
        for number in signals { _ = signal(number) { _ in isInterrupted.store(true, ordering: .relaxed) } }
    }
    static func ignore() { _ = signal(SIGINT, SIG_DFL) }
    static var happened: Bool { isInterrupted.load(ordering: .relaxed) }
}
