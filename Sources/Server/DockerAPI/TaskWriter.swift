import Reports
import SwarmCore
import SwarmModel

/// Writes tasks as clients see them: as ``OrderedJSON`` writes their ``DockerForm``.
///
/// Lists have thousands. So a task is written without a copy and without an encoder's containers for its parts, and
/// what many tasks have alike, their templates and networks, is put into words once. `TaskWriterTests` compares the two
/// ways for made-up tasks that have every member of the model: a public one that is forgotten here fails.
struct TaskWriter: Sendable {
    private var templates = RepeatedWords<TaskSpec>()
    private var networks = RepeatedWords<AttachedNetwork>()
    private let redacts: Bool

    init(redacts: Bool = false) { self.redacts = redacts }

    mutating func write(_ task: SwarmTask, to text: inout JSONBytes) throws {
        text.write(ascii: "{")
        text.member("ID", task.id)
        write(task.version, as: "Version", to: &text)
        text.member("CreatedAt", task.createdAt)
        text.member("UpdatedAt", task.updatedAt)
        if let name = task.name { text.member("Name", name) }
        text.member("Labels", task.labels)
        text.name("Spec")
        try templates.write(task.spec, of: task.serviceID ?? "", to: &text) { [redacts] spec in
            DockerForm.of(redacts ? spec.redacted(.forViewers) : spec)
        }
        if let service = task.serviceID { text.member("ServiceID", service) }
        if let slot = task.slot { text.member("Slot", slot) }
        if let node = task.nodeID { text.member("NodeID", node) }
        try write(DockerForm.status(of: task), of: task.spec, to: &text)
        text.member("DesiredState", task.desiredState.name)
        if let attachments = task.networksAttachments { try write(attachments, to: &text) }
        if let resources = task.genericResources {
            text.name("GenericResources")
            text.write(raw: try OrderedJSON.encode(resources))
        }
        if let iteration = task.jobIteration { write(iteration, as: "JobIteration", to: &text) }
        text.write(ascii: "}")
    }

    private func write(_ version: ObjectVersion, as name: StaticString, to text: inout JSONBytes) {
        text.name(name)
        text.write(ascii: "{")
        text.member("Index", version.index)
        text.write(ascii: "}")
    }

    private func write(_ status: TaskStatus, of spec: TaskSpec, to text: inout JSONBytes) throws {
        text.name("Status")
        text.write(ascii: "{")
        text.member("Timestamp", status.timestamp)
        text.member("State", status.state.name)
        if let message = status.message {
            text.member("Message", redacts ? ProbeOutput.removed(from: message) : message)
        }
        if let error = status.err { text.member("Err", redacts ? Redaction.status(error, of: [spec]) : error) }
        if let container = status.containerStatus {
            text.name("ContainerStatus")
            text.write(ascii: "{")
            if let id = container.containerID { text.member("ContainerID", id) }
            text.member("PID", container.pid ?? 0)
            text.member("ExitCode", container.exitCode ?? 0)
            text.write(ascii: "}")
        }
        text.name("PortStatus")
        text.write(ascii: "{")
        if let ports = status.portStatus.ports {
            text.name("Ports")
            text.write(raw: try OrderedJSON.encode(ports))
        }
        text.write(ascii: "}")
        if let reason = status.storedReason { text.member("Reason", reason.rawValue) }
        if let role = status.shownRole { text.member("Role", role) }
        text.write(ascii: "}")
    }

    private mutating func write(_ attachments: [NetworkAttachment], to text: inout JSONBytes) throws {
        text.name("NetworksAttachments")
        text.write(ascii: "[")
        for attachment in attachments {
            text.separate()
            text.write(ascii: "{")
            text.name("Network")
            try networks.write(attachment.network, of: attachment.network.id, to: &text) { [redacts] network in
                redacts ? network.redacted(.forViewers) : network
            }
            if let addresses = attachment.addresses { text.member("Addresses", addresses.map(\.description)) }
            if let aliases = attachment.aliases { text.member("Aliases", aliases) }
            text.write(ascii: "}")
        }
        text.write(ascii: "]")
    }
}

/// The words of values that come again and again, each under what it belongs to.
private struct RepeatedWords<Value: Equatable & Encodable & Sendable>: Sendable {
    /// In a box: the values have dozens of fields that are counted references.
    private final class Known: Sendable {
        let value: Value
        let words: [UInt8]

        init(_ value: Value, _ words: [UInt8]) { (self.value, self.words) = (value, words) }
    }

    /// Owners whose words are kept; beyond them all are begun anew.
    private static var ownersMax: Int { 4096 }
    private var known: [ObjectID: Known] = [:]

    /// - Parameter shown: what clients see of a value.
    mutating func write(
        _ value: Value, of owner: ObjectID, to text: inout JSONBytes, _ shown: (Value) -> Value
    ) throws {
        if let known = known[owner], known.value == value { return text.write(raw: known.words) }
        let words = try OrderedJSON.encode(shown(value))
        text.write(raw: words)
        if known.count == Self.ownersMax { known = [:] }
        known[owner] = Known(value, words)
    }
}
