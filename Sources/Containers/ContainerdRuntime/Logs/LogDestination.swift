import LogDrivers

/// What another process must know to continue a log. The names are keys in the keeper's protocol.
struct LogDestination: Sendable, Codable {
    let path: String
    /// Nil for the text format.
    private var jsonAttributes: [String: String]?
    private let bytesMax: Int
    private let filesMax: Int
    private let compresses: Bool

    init(path: String, format: LogRecordEncoder.Format, retention: LogRetention) {
        self.path = path
        (bytesMax, filesMax, compresses) = (retention.bytesMax, retention.filesMax, retention.compresses)
        setFormat(format)
    }

    mutating func setFormat(_ format: LogRecordEncoder.Format) {
        jsonAttributes = if case .json(let attributes) = format { attributes } else { nil }
    }

    func open(allowsCompression: Bool) -> LogFile {
        LogFile(
            path: path, format: jsonAttributes.map { .json(attributes: $0) } ?? .text,
            retention: LogRetention(bytesMax: bytesMax, filesMax: filesMax, compresses: compresses && allowsCompression)
        )
    }
}
