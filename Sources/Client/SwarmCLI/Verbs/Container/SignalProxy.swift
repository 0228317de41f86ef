import SwarmClient
import Synchronization

#if canImport(Glibc)
    import Glibc
#endif

/// The signals that have come, a bit for each; set by a signal handler, which may do no more than this.
private let caught = Atomic<UInt64>(0)

/// Hands signals on to the container that is looked at: whoever presses Ctrl-C means what they see.
enum SignalProxy {
    static let flag = Flag("sig-proxy", .bool, "Proxy received signals to the process", default: "true")

    static func isWanted(_ invocation: Invocation) -> Bool {
        !invocation.flags.isSet("sig-proxy") || invocation.isOn("sig-proxy")
    }

    private static let signals: [(name: String, number: CInt)] = [
        ("HUP", SIGHUP), ("INT", SIGINT), ("QUIT", SIGQUIT), ("TERM", SIGTERM), ("USR1", SIGUSR1), ("USR2", SIGUSR2),
    ]
    /// How long a signal may go unnoticed.
    private static let pollMilliseconds: Int64 = 50
    /// Who has asked for an end so often gets it, whatever the container does.
    private static let demandsMax = 3

    /// - Parameter terminal: to be put back before an end that nobody else is told of.
    static func start(
        _ containerID: String, _ invocation: Invocation, _ terminal: TerminalMode?
    ) -> Task<Void, any Error> {
        for (_, number) in signals {
            _ = signal(number) { number in _ = caught.bitwiseOr(1 << UInt64(number), ordering: .relaxed) }
        }
        let (client, console) = (invocation.client, invocation.console)
        return Task {
            var demands = 0
            while true {
                try await Task.sleep(for: .milliseconds(pollMilliseconds))
                let set = caught.exchange(0, ordering: .relaxed)
                for (name, number) in signals where set & 1 << UInt64(number) != 0 {
                    if number == SIGINT || number == SIGTERM { demands += 1 }
                    guard demands < demandsMax else {
                        terminal?.restore()
                        console.complain("got \(demandsMax) SIGTERM/SIGINTs, forcefully exiting")
                        exit(1)
                    }
                    // What has not begun or has ended needs none.
                    _ = try? await client.bytes(.post, "/containers/\(containerID)/kill", ["signal": name])
                }
            }
        }
    }
}
