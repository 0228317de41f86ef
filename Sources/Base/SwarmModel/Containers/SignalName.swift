package import SwarmCore

/// Signals by name, as `--stop-signal` takes them.
package enum SignalName {
    private static let numbers: [String: UInt32] = [
        "HUP": 1, "INT": 2, "QUIT": 3, "ILL": 4, "TRAP": 5, "ABRT": 6, "BUS": 7, "FPE": 8, "KILL": 9,
        "USR1": 10,
        "SEGV": 11, "USR2": 12, "PIPE": 13, "ALRM": 14, "TERM": 15, "STKFLT": 16, "CHLD": 17, "CONT": 18,
        "STOP": 19,
        "TSTP": 20, "TTIN": 21, "TTOU": 22, "URG": 23, "XCPU": 24, "XFSZ": 25, "VTALRM": 26, "PROF": 27,
        "WINCH": 28,
        "IO": 29, "PWR": 30, "SYS": 31, "RTMIN": 34, "RTMAX": 64,
    ]

    package static func number(_ text: String) throws(SwarmError) -> UInt32 {
        if let number = UInt32(text), (1...64).contains(number) { return number }
        let upper = text.uppercased()
        let name = upper.hasPrefix("SIG") ? String(upper.dropFirst(3)) : upper
        guard let number = numbers[name] ?? realTime(name) else {
            throw SwarmError(.invalidArgument, "Invalid signal: \(text)")
        }
        return number
    }

    /// `RTMIN+3`, which ends systemd, or `RTMAX-1`.
    private static func realTime(_ name: String) -> UInt32? {
        guard let steps = UInt32(name.dropFirst(6)), (1...15).contains(steps) else { return nil }
        return switch name.prefix(6) {
        case "RTMIN+": 34 + steps
        case "RTMAX-" where steps < 15: 64 - steps
        default: nil
        }
    }
}
