import Glibc
import SwarmCore

/// A line from standard input that a terminal does not show.
enum SecretLine {
    static func read(_ prompt: String, _ console: Console) -> String {
        guard console.isInputTerminal else { return piped() }
        console.write(prompt)
        console.flush()
        var settings = termios()
        guard unsafe tcgetattr(STDIN_FILENO, &settings) == 0 else { return (readLine() ?? "").trimmed }
        let before = settings
        settings.c_lflag &= ~tcflag_t(ECHO)
        _ = unsafe tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings)
        defer {
            settings = before
            _ = unsafe tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings)
            console.print("")
        }
        return (readLine() ?? "").trimmed
    }

    /// Reads at most 4 KiB, and does not wait for the end of the input.
    private static func piped() -> String {
        var bytes: [UInt8] = []
        while bytes.count < 4096, let byte = UInt8(exactly: getchar()), byte != 0x0a { bytes.append(byte) }
        // In big-endian encodings, the line feed has begun already.
        while bytes.last == 0, bytes.first == 0 || bytes.first == 0xfe { bytes.removeLast() }
        return UserText(bytes, name: "standard input").text.trimmed
    }
}
