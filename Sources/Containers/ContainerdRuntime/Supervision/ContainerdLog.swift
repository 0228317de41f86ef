import Glibc
import SwarmCore

/// The file that containerd's output is appended to.
struct ContainerdLog: Sendable {
    let path: String
    var bytesMax: Int = 10 << 20

    /// Moves the last `bytesMax` bytes to `PATH.1`. It copies and truncates, because containerd cannot reopen its log.
    func rotateIfFull() async {
        var status: stat = stat()
        guard unsafe stat(path, &status) == 0, status.st_size > bytesMax else { return }
        try? await BlockingWork.run { () throws(SwarmError) in rotate() }
    }

    private func rotate() {
        let source: Int32 = unsafe open(path, O_RDWR | O_CLOEXEC)
        guard source >= 0 else { return }
        defer { close(source) }
        let target: Int32 = unsafe open(path + ".1", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard target >= 0 else { return }
        defer { close(target) }
        lseek(source, -bytesMax, SEEK_END)
        var buffer: [UInt8] = Array(repeating: 0, count: 64 << 10)
        for _ in 0...bytesMax / buffer.count {
            let count: Int = unsafe read(source, &buffer, buffer.count)
            guard count > 0, unsafe write(target, buffer, count) == count else { break }
        }
        // Also if the copy failed: on a full disk the space matters more.
        ftruncate(source, 0)
    }
}
