package import SwarmCore

/// The lines in which a pull, a push, a load or a build tells how far it is.
package enum ProgressMessage {
    package static func line(_ message: JSONValue) -> String { message.compact + "\r\n" }
    package static func output(_ text: String) -> String { line(["stream": .string(text)]) }
    package static func failure(_ text: String) -> String {
        line(["errorDetail": ["message": .string(text)], "error": .string(text)])
    }
}
