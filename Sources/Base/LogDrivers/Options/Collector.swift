package import SwarmCore

/// Where a driver sends a container's lines, and in which protocol.
package struct Collector: Sendable, Equatable {
    package enum WireFormat: Sendable, Equatable {
        case syslog(SyslogFormat, facility: Int, hasLengthPrefix: Bool)
        case journald
        case fluentd(hasNanoseconds: Bool, requestsAcknowledgement: Bool)
        case gelfStream
        case gelfDatagrams(LogCompression?)
    }

    package enum SyslogFormat: String, Sendable { case unix = "", rfc3164, rfc5424, rfc5424micro, swarm }

    package struct TLSFiles: Sendable, Equatable {
        package var authority: String?
        package var certificate: String?
        package var key: String?
        package var skipsVerification = false
    }

    /// Tried in order.
    package var addresses: [CollectorAddress] = []
    package var format = WireFormat.journald
    package var tls = TLSFiles()
    /// The first delay between two attempts.
    package var retryDelay = Duration.seconds(1)
    /// The time allowed for delivering one batch.
    package var timeout = Duration.seconds(30)
    /// The age at which a connection is replaced, so that its host name is resolved again.
    package var reconnectInterval: Duration?

    /// Nil for a driver that only writes files.
    package init?(driver: LogDriver, options: [String: String]) throws(SwarmError) {
        let values = LogOptionValues(values: options)
        switch driver {
        case .jsonFile, .local: return nil
        case .journald: addresses = [.unixDatagram(path: "/run/systemd/journal/socket")]
        case .syslog: try readSyslog(values)
        case .fluentd: try readFluentd(values)
        case .gelf: try readGELF(values)
        }
        if case .udp = addresses.first { reconnectInterval = .seconds(60) }
    }

    private static let facilities = [
        "kern": 0, "user": 1, "mail": 2, "daemon": 3, "auth": 4, "syslog": 5, "lpr": 6, "news": 7, "uucp": 8, "cron": 9,
        "authpriv": 10, "ftp": 11, "local0": 16, "local1": 17, "local2": 18, "local3": 19, "local4": 20, "local5": 21,
        "local6": 22, "local7": 23,
    ]
    private static let countRange = 0...Int(Int32.max)

    private mutating func readSyslog(_ values: LogOptionValues) throws(SwarmError) {
        var (usesTLS, usesTCP): (Bool, Bool) = (false, false)
        if let text = values.text("syslog-address") {
            guard let address = CollectorAddress(url: text, defaultPort: 514) else {
                throw SwarmError(.invalidArgument, "syslog-address should be in form proto://address, got \(text)")
            }
            addresses = [address]
            if case .unixStream(let path) = address { addresses.append(.unixDatagram(path: path)) }
            if case .tls = address { usesTLS = true }
            if case .tcp = address { usesTCP = true }
        } else {
            addresses = [.unixDatagram(path: "/dev/log"), .unixStream(path: "/dev/log")]
        }
        let name = values.text("syslog-facility") ?? "daemon"
        guard let facility = Self.facilities[name] ?? Int(name), (0...23).contains(facility) else {
            throw SwarmError(.invalidArgument, "invalid syslog facility")
        }
        guard let layout = SyslogFormat(rawValue: values.text("syslog-format") ?? "") else {
            throw SwarmError(.invalidArgument, "Invalid syslog format")
        }
        let isRFC5424 = layout == .rfc5424 || layout == .rfc5424micro
        // With a length, the collector drops a message that a broken connection has cut off.
        let isCounted: Bool = layout == .swarm ? usesTLS || usesTCP : usesTLS && isRFC5424
        format = .syslog(layout, facility: facility, hasLengthPrefix: isCounted)
        // Docker skips verification if the option is present at all. An explicit "false" is obeyed here.
        let skip = "syslog-tls-skip-verify"
        tls = TLSFiles(
            authority: values.text("syslog-tls-ca-cert"), certificate: values.text("syslog-tls-cert"),
            key: values.text("syslog-tls-key"),
            skipsVerification: values.values[skip] != nil && (try? values.flag(skip)) != false)
    }

    private mutating func readFluentd(_ values: LogOptionValues) throws(SwarmError) {
        let text = values.text("fluentd-address") ?? ""
        let address = CollectorAddress(url: text.contains("://") ? text : "tcp://" + text, defaultPort: 24_224)
        switch address {
        case .tcp, .tls, .unixStream: addresses = address.map { [$0] } ?? []
        default: throw values.invalid("fluentd-address", expected: "[tcp://|tls://]HOST[:PORT] or unix:///PATH")
        }
        format = .fluentd(
            hasNanoseconds: try values.flag("fluentd-sub-second-precision") ?? false,
            requestsAcknowledgement: try values.flag("fluentd-request-ack") ?? false)
        retryDelay = try values.duration("fluentd-retry-wait") ?? retryDelay
        reconnectInterval = try values.duration("fluentd-async-reconnect-interval")
        let timeouts = [try values.duration("fluentd-write-timeout"), try values.duration("fluentd-read-timeout")]
        timeout = timeouts.compactMap(\.self).max() ?? timeout
        // These size Docker's memory buffer and decide when it gives up. The buffer on disk needs neither.
        _ = (try values.flag("fluentd-async"), try values.flag("fluentd-async-connect"))
        _ = (try values.size("fluentd-buffer-limit"), try values.number("fluentd-max-retries", in: 0...Int.max))
    }

    private mutating func readGELF(_ values: LogOptionValues) throws(SwarmError) {
        guard let text = values.text("gelf-address") else {
            throw SwarmError(.invalidArgument, "gelf-address is a required parameter")
        }
        guard let address = CollectorAddress(url: text, defaultPort: nil) else {
            throw SwarmError(.invalidArgument, "gelf: please provide gelf-address as proto://host:port")
        }
        addresses = [address]
        let level = try values.number("gelf-compression-level", in: -1...9)
        let type = values.text("gelf-compression-type")
        let attempts = try values.number("gelf-tcp-max-reconnect", in: Self.countRange)
        let delay = try values.number("gelf-tcp-reconnect-delay", in: Self.countRange)
        switch address {
        case .tcp:
            guard level == nil, type == nil else {
                throw SwarmError(.invalidArgument, "compression is only supported on UDP")
            }
            format = .gelfStream
            retryDelay = delay.map { .seconds($0) } ?? retryDelay
        case .udp:
            guard attempts == nil, delay == nil else {
                throw SwarmError(
                    .invalidArgument, "gelf-tcp-max-reconnect and gelf-tcp-reconnect-delay are only valid for TCP")
            }
            let wrapper = LogCompression.Wrapper(rawValue: type ?? "gzip")
            guard wrapper != nil || type == "none" else {
                throw values.invalid("gelf-compression-type", expected: "gzip, zlib or none")
            }
            format = .gelfDatagrams(wrapper.map { LogCompression(wrapper: $0, level: level ?? 1) })
        default: throw SwarmError(.invalidArgument, "gelf: endpoint needs to be TCP or UDP")
        }
    }
}

/// The settings of a deflate stream.
package struct LogCompression: Sendable, Equatable {
    package enum Wrapper: String, Sendable { case gzip, zlib }

    package var wrapper: Wrapper
    /// From 0 to 9, or -1 for zlib's default.
    package var level: Int

    package init(wrapper: Wrapper, level: Int) { (self.wrapper, self.level) = (wrapper, level) }
}
