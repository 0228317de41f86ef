import Glibc
import HostSystem
import Testing

@Suite struct PosixTests {
    @Test func `what is written in pieces is read whole, or to just past a limit`() throws {
        let stream = try #require(tmpfile())
        defer { fclose(stream) }
        let file = fileno(stream)
        let large = [UInt8](repeating: 7, count: 200_000)
        #expect(Posix.writeAll(large, to: file) && Posix.writeAll([1, 2], to: file, at: 1))
        lseek(file, 0, SEEK_SET)
        #expect(Posix.readAll(file) == [7, 1, 2] + large.dropFirst(3))
        lseek(file, 0, SEEK_SET)
        #expect((11..<large.count).contains(Posix.readAll(file, limit: 10)?.count ?? 0))
    }

    @Test func `a failure leaves its reason`() {
        let bytes = Posix.readAll(-1)
        let reason = errno
        #expect(bytes == nil && reason == EBADF && !Posix.writeAll([1], to: -1))
    }

    @Test func `a time is written as HTTP wants it`() {
        let text = Posix.formatTime(784_111_777, as: "%a, %d %b %Y %T GMT", isLocal: false)
        #expect(text == "Sun, 06 Nov 1994 08:49:37 GMT")
    }
}
