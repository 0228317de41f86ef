import APITypes
import Compose
import Glibc
import HostSystem
import SwarmClient
import SwarmCore
import SwarmModel

/// Carries out an `OperationOrder` with the verbs of the command line, so that the result is the same.
struct HostedOperation {
    static let command: Command = Command(OperationOrder.verb, "Run a manager's operation (used by swarmd)") { outer in
        // A huge file must cost this process, and neither the daemon nor a task.
        _ = nice(10)
        SystemFile.write("1000", to: "/proc/self/oom_score_adj")
        let order: OperationOrder = try EngineClient.decode(StackDisk().read("-", atMost: 2 * StackUpload.maximumBytes))
        alarm(order.action.timeoutSeconds)
        var report: JSONValue
        do { report = try await HostedOperation(input: HostedInput(order), outer: outer).run() } catch {
            report = ["Error": .string((error as? CommandFailure)?.message ?? "\(error)")]
        }
        report["Warnings"] = .array(outer.console.warnings.map(JSONValue.string))
        outer.console.flush()
        close(STDOUT_FILENO)
        close(STDERR_FILENO)
        try LocalFile.write(Array(report.compact.utf8), to: STDIN_FILENO, "the report")
    }.hidden()

    let input: HostedInput
    let outer: Invocation

    private var order: OperationOrder { input.order }

    private func run() async throws -> JSONValue {
        RegistryLogin.useOnly(order.registry)
        switch order.action {
        case .templates: return ["Templates": .array(StackTemplate.all.map(describe))]
        case .check: return try await UploadCheck(input).report(outer.client)
        case .plan: return try await plan()
        case .deploy, .rollback:
            let inner: Invocation = try deployment("--wait")
            var running: StackDeployment = try StackDeployment(await intent(inner), inner)
            try await running.run()
            if running.isHeld { return ["IsHeld": true] }
        case .remove: try await StackVerbs.remove.action?(invocation(of: StackVerbs.remove, ["--wait"]))
        case .rotate: try await ConfigRotate.run(invocation(of: ConfigRotate.command, []), data: order.data ?? "")
        case .edge: try await EdgeEnable.command.action?(invocation(of: EdgeEnable.command, order.edge?.flags ?? []))
        }
        return [:]
    }

    private func invocation(of command: Command, _ flags: [String]) throws -> Invocation {
        var inner: Invocation = outer
        inner.flags = try FlagParser(command.flags, interspersed: true).parse(flags)
        (inner.arguments, inner.environment, inner.hosted) = ([order.subject], [:], input)
        return inner
    }

    private func deployment(_ mode: String) throws -> Invocation {
        var flags: [String] = [mode] + (order.registry == nil ? [] : ["--with-registry-auth"])
        if order.acceptsDataLoss == true { flags.append("--" + DataPreflight.flag.name) }
        if let revision = order.revision {
            return try invocation(of: StackVerbs.rollback, flags + ["--to=\(revision)"])
        }
        if order.source?.build == true { flags.append("--build") }
        if order.source?.prune == true { flags.append("--prune") }
        return try invocation(of: StackVerbs.deploy, flags + input.stackFileNames.flatMap { ["-c", $0] })
    }

    private func intent(_ inner: Invocation) async throws -> StackIntent {
        try await order.revision == nil ? StackIntent.deploying(inner) : StackVerbs.rollingBack(inner)
    }

    private func plan() async throws -> JSONValue {
        let inner: Invocation = try deployment("--dry-run")
        let intent: StackIntent = try await intent(inner)
        if let name = UploadUse.overrideFile(in: input.files) {
            inner.console.complain(
                "\(name) is merged over \(StackUpload.mainFile), as by docker compose. Remove it if it is only for "
                    + "development")
        }
        for warning in order.source == nil ? [] : UploadCheck(input).unused { inner.console.complain(warning) }
        if case .unavailable(let reason) = intent.rehearsal, !intent.plan.isEmpty {
            inner.console.complain("The plan was not rehearsed: \(reason)")
        }
        let ports: [String] = intent.specs.services.map(\.spec).flatMap { spec in
            (spec.endpointSpec?.ports ?? []).map { port in
                let number: String = port.publishedPort.flatMap { $0 == 0 ? nil : "port \($0)" } ?? "a free port"
                return "\(spec.name) publishes \(port.targetPort ?? 0)/\(port.proto ?? "tcp") as \(number)"
            }
        }
        let rest: [String] = ports.count > 100 ? ["and \(ports.count - 100) more"] : []
        return [
            "Plan": try intent.json(outer),
            "Ports": .array((ports.prefix(100) + rest).map(JSONValue.string)),
        ]
    }

    private func describe(_ template: StackTemplate) -> JSONValue {
        let files: [String: String] = template.files(among: outer.templateFiles())
        let members: [JSONMember] = files.sorted { $0.key < $1.key }.map {
            JSONMember($0.key, .string(Base64.string(Array($0.value.utf8))))
        }
        return [
            "Name": .string(template.name), "Stack": .string(template.stack ?? template.folder),
            "Summary": .string(template.summary), "Build": .bool(files["Dockerfile"] != nil), "Files": .object(members),
        ]
    }
}
