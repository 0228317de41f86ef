import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// What an editor shows beside a stack file: its problems by line, its variables, and the objects that it lacks.
struct UploadCheck {
    private var diagnostics: [Diagnostic] = []
    private var project: Project?
    private var specs: StackSpecs?

    init(_ input: HostedInput) {
        var options: StackOptions = input.options
        options.builds = input.order.source?.build == true
        do throws(StackFileErrors) {
            var read: Project = try StackLoader.read([StackUpload.mainFile], options, from: input.files)
            project = read
            diagnostics = read.warnings.filter { !(options.builds && $0.isAboutUnusedBuild) }
            if options.builds { diagnostics += read.takeBuilds(stack: input.order.subject, from: input.files).warnings }
            specs = try read.specs(stack: input.order.subject, from: input.files)
            diagnostics = WarningSummary.relevant(diagnostics + (specs?.warnings ?? []))
        } catch {
            let rest: [Diagnostic] = error.untold > 0 ? [Diagnostic(.error, at: nil, "and \(error.untold) more")] : []
            diagnostics = error.diagnostics + rest + WarningSummary.relevant(diagnostics)
        }
    }

    func report(_ client: EngineClient) async throws -> JSONValue {
        var report: JSONValue = [
            "Diagnostics": .array(diagnostics.prefix(2 * StackLimits.diagnosticsMax).map(Self.describe)),
            "Missing": .array(try await missing(client)),
            "HasBuilds": .bool(project?.document["services"]?.entries?.contains { $0.value["build"] != nil } == true),
        ]
        guard let asked = project?.askedVariables.filter({ $0.key != Project.nameVariable }) else { return report }
        report["Variables"] = .array(
            asked.sorted { $0.key < $1.key }.prefix(StackUpload.maximumCount).map { name, use in
                var item: JSONValue = ["Name": .string(name), "IsRequired": .bool(use.requirement != nil)]
                if let text = use.defaultValue { item["Default"] = .string(text) }
                if let text = use.requirement, !text.isEmpty { item["Hint"] = .string(text) }
                return item
            })
        return report
    }

    private func missing(_ client: EngineClient) async throws -> [JSONValue] {
        guard let specs, !(specs.externalNetworks + specs.externalSecrets + specs.externalConfigs).isEmpty else {
            return []
        }
        return StackIntent.missingExternals(specs, try await StackSnapshot.read(specs.namespace, client).state)
            .map { ["Kind": .string($0.kind.rawValue), "Name": .string($0.name)] }
    }

    private static func describe(_ diagnostic: Diagnostic) -> JSONValue {
        var item: JSONValue = [
            "Severity": diagnostic.severity == .error ? "error" : "warning", "Text": .string(diagnostic.description),
        ]
        guard let position = diagnostic.position else { return item }
        item["File"] = .string(UploadedFiles.name(of: position.file))
        item["Line"] = .integer(Int64(position.line))
        item["Column"] = .integer(Int64(position.column))
        return item
    }
}
