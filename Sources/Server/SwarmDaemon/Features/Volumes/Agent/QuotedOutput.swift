import SwarmCore
import SwarmModel

/// The end of what a task's command or process has printed, as an error's `underlying`. It may hold secrets, so it
/// stays apart from the message.
struct QuotedOutput: Error {
    private static let maximumLength: Int = 600

    let text: String

    init(_ output: String) {
        text = String(output.split(whereSeparator: \.isWhitespace).joined(separator: " ").suffix(Self.maximumLength))
    }
}

extension VolumeStepResult {
    init(_ error: SwarmError) {
        self.init(error: error.description, output: (error.underlying as? QuotedOutput)?.text ?? "")
        fault = error.code == .resourceExhausted ? .noRoom : error.code == .failedPrecondition ? .lasting : .interrupted
    }
}
