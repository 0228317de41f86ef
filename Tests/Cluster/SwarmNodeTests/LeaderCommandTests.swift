import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct LeaderCommandTests {
    private static let source = VolumeOperation.Restore(volume: "v")
    private static let decision = ScalingDecision(
        time: .zero, from: 1, to: 2, metric: "cpu", unit: "%", value: 2, target: 1, desired: 2)
    private static let deployers: Set<Role> = [.deployer, .operator, .admin]
    private static let operators: Set<Role> = [.operator, .admin]
    private static let forDeployers: [VolumeCommand] = [
        .backup(volume: "v", target: nil, mode: nil, command: nil),
        .restore(volume: "v", from: source, node: nil, stack: nil), .restoreAll([], stack: "s"),
        .verify(source, node: nil, command: nil, timeoutNanoseconds: nil),
    ]
    private static let forOperators: [VolumeCommand] = [
        .move(volume: "v", to: "n"), .backup(volume: "v", target: nil, mode: nil, command: "dump"),
        .verify(source, node: nil, command: "check", timeoutNanoseconds: nil), .confirmRetention(volume: "v"),
        .startEmpty(volume: "v", node: nil), .adopt(volume: "v", node: "n", stack: nil),
        .track(volume: "v", node: "n", stack: nil), .cancel(operation: "o"),
    ]

    /// Each command, its form between released managers, and the roles of clients that may send it.
    private static var table: [(LeaderCommand, String, Set<Role>)] {
        let rows: [(LeaderCommand, String, Set<Role>)] = [
            (.job(JobCommand(.trigger, serviceIDs: ["s"])), "job-command trigger", deployers),
            (.job(JobCommand(.retry, serviceIDs: ["s"])), "job-command retry", deployers),
            (.job(JobCommand(.cancel, serviceIDs: ["s"])), "job-command cancel", deployers),
            (.job(JobCommand(.refreshZone, serviceIDs: ["s"])), "job-command refresh-zone", deployers),
            (.job(JobCommand(.alert, serviceIDs: ["s"])), "job-command alert", deployers.union([.alerter])),
            (.place(service: "s", PlacementRequest()), "placement-request s", deployers),
            (.place(service: "s", PlacementRequest(slot: 1)), "placement-request s", deployers),
            (SecretRotation.command(for: Secret(id: "s"), data: "YQ=="), "update secret s", deployers),
            (.quarantine("s", QuarantineRequest(reason: "why")), "quarantine s", operators),
            (.release("s"), "remove quarantine s", operators),
            (.scale(service: "s", ScalingStep(version: 1, decision: decision)), "scaling-step s", []),
            (.volume(.setLossPolicy(.wait)), "volume-command volumes", [.admin]),
            (.volume(.report(node: "n", VolumeReport())), "volume-command volumes", []),
            (.volume(.noteCandidates(volume: "v", nodes: [], stack: nil)), "volume-command volumes", []),
        ]
        return rows + forOperators.map { (.volume($0), "volume-command volumes", operators) }
            + forDeployers.map { (.volume($0), "volume-command volumes", deployers) }
    }

    private func failure(of request: ControlRequest, as caller: Principal) -> SwarmError.Code? {
        var handler = RequestHandler(store: ObjectStore(), time: .zero, nodeID: "n")
        var generator = SeededGenerator(seed: 1)
        handler.principal = caller
        do { _ = try handler.handle(request, using: &generator) } catch { return error.code }
        return nil
    }

    @Test(arguments: Role.allCases) func `the leader denies a role exactly the commands that it lacks`(role: Role)
        throws
    {
        for (command, _, roles) in Self.table {
            let code = failure(of: try command.request(), as: Principal(.tcp(address: "a"), role: role))
            #expect((code == .permissionDenied) == !roles.contains(role), "\(command)")
        }
    }

    @Test func `the daemon may send every command`() throws {
        for (command, _, _) in Self.table {
            let code = failure(of: try command.request(), as: .daemon)
            #expect(code != .permissionDenied, "\(command)")
        }
    }

    @Test func `an admin of some stacks cannot set the swarm's policy`() throws {
        let request = try LeaderCommand.volume(.setLossPolicy(.wait)).request()
        #expect(
            failure(of: request, as: Principal(.tcp(address: "a"), role: .admin, stacks: ["s"])) == .permissionDenied)
    }

    @Test func `commands travel as released managers expect`() throws {
        for (command, expected, _) in Self.table {
            let request = try command.request()
            let form: String =
                switch request {
                case .resource(.create(let spec)): "\(spec.kind) \(spec.name)"
                case .resource(.remove(let kind, let id)): "remove \(kind) \(id)"
                case .updateSecret(let id, _, _): "update secret \(id)"
                default: ""
                }
            let again = try LeaderCommand(request)?.request()
            #expect(form == expected && again == request)
        }
    }

    @Test func `replies travel as released managers expect`() {
        let job = LeaderCommand.job(JobCommand(.alert, serviceIDs: ["s"]))
        let volume = LeaderCommand.volume(.move(volume: "v", to: "n"))
        let rows: [(LeaderCommand, CommandReply, ControlResponse)] = [
            (job, .runs([3, 4], overflow: "full"), .created("3,4", warnings: ["full"])),
            (job, .runs([], overflow: nil), .created("")), (volume, .operation("o"), .created("o")),
            (volume, .done, .done),
        ]
        for (command, reply, response) in rows {
            #expect(reply.response == response && CommandReply(response, to: command) == reply)
        }
    }

    @Test func `a command that cannot be read is refused, and not stored as a resource`() throws {
        let spec = CustomResourceSpec(kind: VolumeCommand.kind, name: "volumes", payload: try PackedValue(["new": 1]))
        #expect(throws: SwarmError.self) { try LeaderCommand(.resource(.create(spec))) }
        #expect(failure(of: .resource(.create(spec)), as: .daemon) != nil)
    }
}
