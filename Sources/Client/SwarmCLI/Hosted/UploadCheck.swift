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
    private var use: UploadUse?
    /// One warning for each kind of thing that was uploaded and has no effect. Empty if the files have errors.
    private(set) var unused: [String] = []

    init(_ input: HostedInput) {
        var options: StackOptions = input.options
        options.builds = input.order.source?.build == true
        do throws(StackFileErrors) {
            var read: Project = try StackLoader.read(input.stackFileNames, options, from: input.files)
            project = read
            diagnostics = read.warnings.filter { !(options.builds && $0.isAboutUnusedBuild) }
            use = UploadUse(of: input.files, by: read)
            var builds: [StackBuild] = []
            if options.builds {
                let taken = read.takeBuilds(stack: input.order.subject, from: input.files)
                builds = taken.builds
                diagnostics += taken.warnings
            }
            specs = try read.specs(stack: input.order.subject, from: input.files)
            diagnostics = WarningSummary.relevant(diagnostics + (specs?.warnings ?? []))
            use?.add(builds)
            unused = use?.warnings(variables: Set(options.environment.keys)) ?? []
            diagnostics += unused.map { Diagnostic(.warning, at: nil, $0) }
        } catch {
            let rest: [Diagnostic] = error.untold > 0 ? [Diagnostic(.error, at: nil, "and \(error.untold) more")] : []
            diagnostics = error.diagnostics + rest + WarningSummary.relevant(diagnostics)
        }
    }

    func report(_ client: EngineClient) async throws -> JSONValue {
        let all: [Diagnostic] = try await labelErrors(client) + diagnostics
        var report: JSONValue = [
            "Diagnostics": .array(all.prefix(2 * StackLimits.diagnosticsMax).map(Self.describe)),
            "Missing": .array(try await missing(client)),
            "HasBuilds": .bool(project?.document["services"]?.entries?.contains { $0.value["build"] != nil } == true),
        ]
        if let use {
            report["PlainFiles"] = .array(use.plainFiles.sorted().map(JSONValue.string))
            report["SecretFiles"] = .array(use.secretFiles.sorted().map(JSONValue.string))
        }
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

    /// The first `com.swarmd.*` label of each service that the daemon would reject.
    private func labelErrors(_ client: EngineClient) async throws -> [Diagnostic] {
        func problem(of spec: ServiceSpec, stored: [ServiceSpec]) -> String? {
            do throws(SwarmError) { try OptionValidation.check(spec, stored: stored) } catch { return error.message }
            return nil
        }
        let suspects: [ServiceSpec] = (specs?.services ?? []).map(\.spec).filter { problem(of: $0, stored: []) != nil }
        guard let stack = specs?.namespace, !suspects.isEmpty else { return [] }
        let running: [Service] = try await StackSnapshot.read(stack, client).state.services
        return suspects.compactMap { spec in
            let old: Service? = running.first { $0.spec.name == spec.name }
            let key: String = String(spec.name.dropFirst(stack.count + 1))
            guard let text = problem(of: spec, stored: [old?.spec, old?.previousSpec].compactMap(\.self)),
                let label = project?.document["services"]?[key]?["deploy"]?["labels"]?.entries?.first(where: {
                    text.contains("label \"\($0.key)\":") || text.contains("label \($0.key):")
                })
            else { return nil }
            return Diagnostic(.error, at: label.keyPosition, path: "services.\(key).deploy.labels", text)
        }
    }

    private func missing(_ client: EngineClient) async throws -> [JSONValue] {
        guard let specs, !(specs.externalNetworks + specs.externalSecrets + specs.externalConfigs).isEmpty else {
            return []
        }
        return await StackExternals.report(specs, try await StackSnapshot.read(specs.namespace, client).state, client)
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
