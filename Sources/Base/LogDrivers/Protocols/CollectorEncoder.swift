package import Ports
import SwarmCore

/// One line in a collector's protocol.
package struct CollectorMessage: Sendable, Equatable {
    /// Each is one datagram, or is written to the stream. Empty if the line is too large for the protocol.
    package var packets: [[UInt8]]
    /// The bytes by which the collector acknowledges the message, if it is asked to.
    package var acknowledgement: [UInt8]?

    package init(packets: [[UInt8]], acknowledgement: [UInt8]? = nil) {
        (self.packets, self.acknowledgement) = (packets, acknowledgement)
    }
}

/// Numbers the fragments of long lines, so that Fluentd and journald readers can join them.
package struct FragmentCounter: Codable, Sendable, Equatable {
    struct Fragment: Codable, Sendable, Equatable {
        /// The time of the line's first fragment, in nanoseconds.
        var start: Int64
        var ordinal = 0
        var isLast = false
    }

    private var stdout: Fragment?
    private var stderr: Fragment?

    package init() {}

    /// Nil for a record that is a whole line.
    mutating func count(_ line: LogLine) -> Fragment? {
        let previous = line.stream == .stderr ? stderr : stdout
        guard previous != nil || line.isPartial else { return nil }
        var fragment = previous ?? Fragment(start: line.time.nanoseconds)
        fragment.ordinal += 1
        fragment.isLast = !line.isPartial
        let next = line.isContinued ? fragment : nil
        if line.stream == .stderr { stderr = next } else { stdout = next }
        return fragment
    }
}

/// Turns the lines of one container into the messages that Docker's driver of the same name sends.
package struct CollectorEncoder: Sendable {
    /// What encoding needs from the operating system.
    package struct Host: Sendable {
        var processID: Int
        var secondsEastOfUTC: @Sendable (_ seconds: Int64) -> Int
        var compress: @Sendable ([UInt8], LogCompression) -> [UInt8]?

        package init(
            processID: Int, secondsEastOfUTC: @escaping @Sendable (_ seconds: Int64) -> Int,
            compress: @escaping @Sendable ([UInt8], LogCompression) -> [UInt8]?
        ) {
            (self.processID, self.secondsEastOfUTC, self.compress) = (processID, secondsEastOfUTC, compress)
        }
    }

    private let encoder: any MessageEncoder

    package init(format: Collector.WireFormat, envelope: LogEnvelope, host: Host) {
        encoder =
            switch format {
            case .syslog(let layout, let facility, let hasLengthPrefix):
                SyslogEncoder(
                    envelope: envelope, host: host, format: layout, facility: facility,
                    hasLengthPrefix: hasLengthPrefix, swarmFields: envelope.swarmFields)
            case .journald: JournalEncoder(envelope: envelope)
            case .fluentd(let hasNanoseconds, let requestsAcknowledgement):
                FluentdEncoder(
                    envelope: envelope, hasNanoseconds: hasNanoseconds, requestsAcknowledgement: requestsAcknowledgement
                )
            case .gelfStream: GELFEncoder(envelope: envelope, host: host, usesDatagrams: false, compression: nil)
            case .gelfDatagrams(let compression):
                GELFEncoder(envelope: envelope, host: host, usesDatagrams: true, compression: compression)
            }
    }

    /// Syslog and GELF leave out empty lines.
    package func encode(_ lines: [LogLine], fragments: inout FragmentCounter) -> [CollectorMessage] {
        lines.compactMap { encoder.encode($0, fragment: fragments.count($0)) }
    }
}

protocol MessageEncoder: Sendable {
    func encode(_ line: LogLine, fragment: FragmentCounter.Fragment?) -> CollectorMessage?
}

extension LogLine {
    /// The syslog severity: error or informational.
    var severity: Int { stream == .stderr ? 3 : 6 }
}
