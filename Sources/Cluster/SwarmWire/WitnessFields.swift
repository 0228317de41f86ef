import Dispatching
import SwarmCore
import SwarmModel

extension WireWriter {
    mutating func witnessMessage(_ message: WitnessMessage) {
        switch message {
        case .vouchForMe(let sentAt): head(1, sentAt)
        case .vouched(let sentAt): head(2, sentAt)
        case .inquiry(let node, let sentAt):
            head(3, sentAt)
            text(node)
        case .testimony(let node, let sentAt, let quiet):
            head(4, sentAt)
            text(node)
            word(UInt64(bitPattern: quiet.wholeNanoseconds))
        }
    }

    private mutating func head(_ kind: UInt8, _ sentAt: Instant) {
        byte(kind)
        word(UInt64(bitPattern: sentAt.nanoseconds))
    }
}

extension WireReader {
    mutating func witnessMessage() throws(SwarmError) -> WitnessMessage {
        let kind: UInt8 = try byte()
        guard (1...4).contains(kind) else { throw unknown("witness message \(kind)") }
        let sentAt = Instant(nanoseconds: Int64(bitPattern: try word()))
        switch kind {
        case 1: return .vouchForMe(sentAt: sentAt)
        case 2: return .vouched(sentAt: sentAt)
        case 3: return .inquiry(about: try text(), sentAt: sentAt)
        default:
            return .testimony(about: try text(), sentAt: sentAt, quiet: .nanoseconds(Int64(bitPattern: try word())))
        }
    }
}
