import Glibc

/// The open file that receives the log.
package struct LogDescriptor: Sendable {
    private let descriptor: Int32

    package init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// Whether this is the file that systemd names in `JOURNAL_STREAM`. A redirected process inherits the variable too.
    package func isJournal(stream: String?) -> Bool {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { return false }
        return stream == "\(status.st_dev):\(status.st_ino)"
    }

    /// Blocks until the text is written. Returns false on an error, such as a full disk or a closed pipe.
    package func write(_ text: String) -> Bool {
        var rest = Array(text.utf8)
        while !rest.isEmpty {
            let count = unsafe Glibc.write(descriptor, rest, rest.count)
            if count > 0 {
                rest.removeFirst(count)
            } else if count < 0, errno == EAGAIN {
                var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = unsafe poll(&request, 1, -1)
            } else if count == 0 || errno != EINTR {
                return false
            }
        }
        return true
    }
}
