import Diagnostics
import DockerAPI
import EngineHTTP
import NIOHTTP1
import Reports
import Store
import SwarmCore
import SwarmModel

/// `GET /swarmd/explain/{name}`: why a service, a task, a node or a stack is in its state.
struct ExplainRoute: DaemonFeature {
    private let node: NodeParts
    private let tunnels: TunnelCheck

    init(_ node: NodeParts) { (self.node, tunnels) = (node, TunnelCheck(node.nodeCalls, node.context.clock)) }

    func addCalls(to calls: ClusterCallServer) {
        TaskEvidenceCall.addCalls(to: calls, node.driver, node.context.runtime)
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/explain/{name}", access: .viewer, stacks: .filtered) { request in
            let (kind, lines, listsAll) = (try kind(request), try lines(request), try flag("all", request) ?? false)
            let probesPaths: Bool = try flag("paths", request) ?? (lines > 0)
            let store = try await api.read()
            let visible = Visibility(request.principal, store)
            var audience = Explainer.Audience()
            (audience.seesOutput, audience.isLimited) = (request.principal.has(.logs), request.principal.stacks != nil)
            audience.seesService = { visible.includes($0) }
            audience.seesStack = { request.principal.covers(stack: $0) }
            audience.seesTask = { visible.includes($0) }
            let loads = await NodeLoadExchange.fetch(api.node.nodeCalls, api.node.driver)
            let explainer = Explainer(store, at: api.now(), for: audience, listsAll: listsAll, loads: loads)
            let services = try explainer.services(of: request.capture("name"), kind: kind)
            let statuses = await api.node.feature(AutoscaleDriver.self)?.statuses(of: services) ?? []
            // Clients that wait ask for no output, and ask often.
            let asked = lines == 0 ? [] : try explainer.nodesWithEgressLists(of: request.capture("name"), kind: kind)
            if !asked.isEmpty {
                let report = await RefusalRoute.collect(from: asked, for: request.principal, api)
                explainer.note(report.refusals, silentNodes: report.silentNodes)
            }
            var skipped: [Explanation.Finding] = []
            if probesPaths {
                let probes = try explainer.pathProbes(of: request.capture("name"), kind: kind)
                do throws(SwarmError) {
                    explainer.note(try await tunnels.blockedPaths(among: probes, for: request.principal.poolOwner))
                } catch {
                    let text: String = "the paths between nodes were not probed: \(error.message)"
                    skipped = [Explanation.Finding(.info, topic: "network", reason: "paths-not-probed", text)]
                }
            }
            var explanation = try explainer.explain(request.capture("name"), kind: kind, autoscaling: statuses)
            explanation.findings += skipped
            if lines == 0 {
                explanation.removeOutput()
            } else {
                let wanted = explanation.wantedOutput
                explanation.add(await TaskEvidenceCall.collect(wanted, lines: lines, api.node.nodeCalls), lines: lines)
            }
            return try .report(explanation)
        }
    }

    private nonisolated func kind(_ request: Request) throws(SwarmError) -> Explanation.Kind? {
        guard let text = request.value("type"), !text.isEmpty else { return nil }
        guard let kind = Explanation.Kind(rawValue: text) else {
            throw SwarmError(
                .invalidArgument, "invalid type \(text.debugDescription): use service, task, node or stack")
        }
        return kind
    }

    private nonisolated func lines(_ request: Request) throws(SwarmError) -> Int {
        guard let text = request.value("tail") else { return Explanation.logLines.standard }
        let maximum = Explanation.logLines.maximum
        guard let count = Int(text), (0...maximum).contains(count) else {
            throw SwarmError(
                .invalidArgument, "invalid tail \(text.debugDescription): use a number from 0 to \(maximum)")
        }
        return count
    }

    private nonisolated func flag(_ name: String, _ request: Request) throws(SwarmError) -> Bool? {
        switch request.value(name) ?? "" {
        case "": return nil
        case "1", "true": return true
        case "0", "false": return false
        case let text:
            throw SwarmError(.invalidArgument, "invalid value \(text.debugDescription) for \(name): use true or false")
        }
    }
}
