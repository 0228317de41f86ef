import FoundationEssentials
import Glibc
import LogDrivers
import Logging
import Ports
import SwarmCore
import SwarmModel

/// The logs of this node's containers: it opens each one where and how its log driver asks.
struct LogStore {
    let forwarders: LogForwarders
    private let dataDirectory: String
    private let pump: LogPump
    private let logger: Logger
    private var files: [String: LogFile] = [:]

    init(dataDirectory: String, pump: LogPump, logger: Logger) {
        (self.dataDirectory, self.pump, self.logger) = (dataDirectory, pump, logger)
        forwarders = LogForwarders(directory: dataDirectory + "/log-buffers", logger: logger)
    }

    subscript(containerID: String) -> LogFile? { files[containerID] }

    func readableFile(of record: ContainerRecord) throws(SwarmError) -> LogFile {
        guard record.isLogged, let file = files[record.id],
            LogOptionCheck.allowsReading(driver: record.logDriver ?? "", options: record.logOptions ?? [:])
        else { throw SwarmError(.unimplemented, "configured logging driver does not support reading") }
        return file
    }

    /// Checks the options that depend on the container or on files of this node.
    static func check(_ record: ContainerRecord) throws(SwarmError) {
        guard LogDriver(name: record.logDriver ?? "") != nil, let options = record.logOptions, !options.isEmpty
        else { return }
        do throws(SwarmError) {
            _ = try origin(of: record).details(options)
            try CollectorFiles.check(Driver(name: record.logDriver, options: options))
        } catch { throw RequestCheck.loggingFailure(error) }
    }

    /// The output of a terminal is kept even with the driver `none`.
    private static func driver(of record: ContainerRecord) -> LogDriver {
        LogDriver(name: record.logDriver ?? "") ?? .local
    }

    /// Returns the path of the log's current file, after creating its folder in the container's `directory`.
    static func preparePath(of record: ContainerRecord, in directory: String) -> String {
        guard driver(of: record) != .jsonFile else {
            return directory + "/" + LogDriver.jsonFileName(containerID: record.id)
        }
        unsafe mkdir(directory + "/local-logs", 0o700)
        return directory + "/local-logs/container.log"
    }

    /// Opens the log for the container's next run, or after a restart of swarmd.
    ///
    /// Defaults replace stored options that are not valid, so that the container is adopted.
    mutating func open(_ record: ContainerRecord) {
        guard record.isLogged else {
            if record.standalone != nil { files[record.id] = .nowhere }
            return
        }
        let driver = Self.driver(of: record)
        let (options, origin) = (record.logOptions ?? [:], Self.origin(of: record))
        let format: LogRecordEncoder.Format =
            driver == .jsonFile ? .json(attributes: (try? origin.details(options)) ?? [:]) : .text
        let directory = dataDirectory + "/containers/" + record.id
        if driver == .jsonFile {
            let path = Self.preparePath(of: record, in: directory)
            writeDescription(of: origin, logPath: path, to: directory + "/config.v2.json")
        }
        if let inherited = pump.claimLog(of: record.id) { files[record.id] = inherited }
        if driver.hasCollector {
            do throws(SwarmError) {
                files[record.id] = try forwarders.start(
                    LogEnvelope(driver: driver, options: options, origin: origin), containerID: record.id,
                    openLog: files[record.id])
            } catch {
                logger.error(
                    "failed to start the log driver; the container's output is not forwarded",
                    metadata: ["container.id": "\(record.id)", "error": "\(error)"])
            }
        }
        if let file = files[record.id] { return file.beginRun(format: format) }
        let retention = (try? LogRetention(driver: driver, options: options)) ?? .standard(for: driver)
        let path = Self.preparePath(of: record, in: directory)
        files[record.id] = LogFile(path: path, format: format, retention: retention)
    }

    /// Ends the log of a container that is being removed. Lines that its collector still lacks are kept.
    mutating func remove(_ containerID: String) {
        let file = files.removeValue(forKey: containerID)
        file?.closeFiles()
        file?.finish()
        forwarders.containerWasRemoved(containerID)
    }

    private static func origin(of record: ContainerRecord) -> LogOrigin {
        let hostname = ProcessInfo.processInfo.hostName
        var origin: LogOrigin = LogOrigin(record.info(state: .created, pid: nil), hostname: hostname)
        if let service = record.serviceName {
            origin.task = TaskOrigin(stack: record.stack, service: service, task: record.name, node: record.nodeName)
        }
        return origin
    }

    /// Writes the part of Docker's `config.v2.json` from which shippers take a container's name, image and labels.
    private func writeDescription(of origin: LogOrigin, logPath: String, to path: String) {
        let container = JSONString.members(
            [
                "ID": origin.containerID, "Name": "/" + origin.name, "Created": origin.createdAt.description,
                "Image": origin.imageID, "LogPath": logPath,
            ], style: .log)
        let image = JSONString.quoted(origin.imageName, style: .log)
        let labels = JSONString.members(origin.labels, style: .log)
        let text = #"{"Config":{"Image":\#(image),"Labels":{\#(labels)}},\#(container)}"# + "\n"
        guard FileManager.default.contents(atPath: path) != Data(text.utf8) else { return }
        // On a full disk, the log itself is lost too.
        let descriptor = unsafe Glibc.open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        if FileBytes.write(Array(text.utf8)[...], to: descriptor) { unsafe rename(path + ".new", path) }
    }
}
