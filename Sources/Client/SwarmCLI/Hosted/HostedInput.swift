import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// What a verb that a manager runs has in place of the disk and the environment.
struct HostedInput: Sendable {
    let order: OperationOrder
    let files: UploadedFiles

    init(_ order: OperationOrder) throws {
        var decoded: [String: [UInt8]] = [:]
        for (path, text) in order.source?.files ?? [:] {
            guard let bytes = Base64.decode(Array(text.utf8)) else {
                throw CommandFailure("the content of \(path) is not valid Base64")
            }
            decoded[path] = bytes
        }
        (self.order, files) = (order, UploadedFiles(decoded))
    }

    var options: StackOptions { UploadedFiles.options(stack: order.subject, variables: order.source?.variables ?? [:]) }

    /// The stack file, and the override file that is merged over it.
    var stackFileNames: [String] { [StackUpload.mainFile, UploadUse.overrideFile(in: files)].compactMap(\.self) }

    /// The secret that lets the deployment be edited later. Nil, with a warning, if there can be none.
    func sourceSecret(
        of project: Project, _ snapshot: StackSnapshot, _ invocation: Invocation
    ) async throws -> SecretSpec? {
        guard var source = order.source else { return nil }
        source.hiddenFiles = Set(source.hiddenFiles + files.secretFiles(of: project)).sorted()
        let omitted: [String] = try Self.shrink(&source)
        if !omitted.isEmpty {
            invocation.console.complain(
                "these files are deployed, but too large to store, so the next edit needs them again: "
                    + omitted.sorted().joined(separator: ", ").ellipsis(500))
        }
        let (stack, bytes) = (order.subject, Array(try JSONValue(encoding: source).compact.utf8))
        let isTooLarge: Bool = bytes.count > StackLimits.secretBytesMax
        guard !isTooLarge, RevisionConfig.name(stack: stack, number: 1) != nil else {
            let size: String = "they take \(bytes.count) bytes, and a secret holds \(StackLimits.secretBytesMax)"
            invocation.console.complain(
                "the files and variables are not stored, so keep your own copy: "
                    + (isTooLarge ? size : "the stack's name is too long"))
            return nil
        }
        let data: String = Base64.string(bytes)
        if let last = snapshot.state.secrets.first(where: { $0.spec.name == snapshot.revisions.last?.source }),
            try await invocation.client.secret(last.id, holds: data).now
        {
            return SecretSpec(name: last.spec.name)
        }
        return SecretSpec(
            name: "\(stack)_source-" + String(Int.random(in: 0x100000...0xffffff), radix: 16),
            labels: [StackLabel.namespace: stack, StackLabel.source: "true"], data: data)
    }

    /// Leaves out the largest files until the source fits into a secret, and returns their names.
    private static func shrink(_ source: inout StoredSource) throws -> [String] {
        var excess: Int = try JSONValue(encoding: source).compact.utf8.count - StackLimits.secretBytesMax
        var omitted: [String] = []
        let largestFirst = source.files.sorted { ($0.value.utf8.count, $0.key) > ($1.value.utf8.count, $1.key) }
        for (name, text) in largestFirst where excess > 0 && name != StackUpload.mainFile {
            source.files[name] = nil
            excess -= text.utf8.count
            omitted.append(name)
        }
        source.hiddenFiles = Set(source.hiddenFiles + omitted).sorted()
        return omitted
    }
}

extension Invocation {
    var stackFiles: any StackFiles { hosted?.files ?? StackDisk() }
}
