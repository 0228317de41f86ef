/// What `uname -r` says: `6.1.0-44-amd64`.
enum KernelRelease {
    static let running = TextFile.read("/proc/sys/kernel/osrelease") ?? ""

    /// Compares the first two numbers.
    /// - Parameter least: `5.12`.
    static func isAtLeast(_ least: String, _ release: String = running) -> Bool {
        func numbers(_ text: String) -> [Int] {
            text.split(whereSeparator: { !$0.isNumber }).prefix(2).compactMap { Int($0) }
        }
        return !numbers(release).lexicographicallyPrecedes(numbers(least))
    }
}
