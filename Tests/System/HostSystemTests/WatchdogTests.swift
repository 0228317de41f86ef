import Foundation
import HostSystem
import Testing

@Suite struct WatchdogTests {
    /// What a watchdog writes until it ends.
    private func output(limit: Duration?, dismisses: Bool) throws -> String {
        let pipe = Pipe()
        do {
            let watchdog = try Watchdog(
                #"echo "$1""#, ["a b"], limit: limit, output: .descriptor(pipe.fileHandleForWriting.fileDescriptor))
            if dismisses { watchdog.dismiss() }
        }
        try pipe.fileHandleForWriting.close()
        return String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
    }

    @Test(arguments: [nil, Duration.seconds(60)])
    func `it acts when its pipe closes, unless it was dismissed`(limit: Duration?) throws {
        #expect(try output(limit: limit, dismisses: false) == "a b\n")
        #expect(try output(limit: limit, dismisses: true) == "")
    }
}
