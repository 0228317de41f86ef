import Compose
import SwarmClient
package import SwarmCore
import SwarmModel

/// What one daemon says about its swarm. It reads untyped JSON, because the daemon may be any release, or Docker.
package struct SwarmSummary: Sendable {
    package typealias Request = @Sendable (_ path: String) async -> Result<JSONValue, SwarmError>

    package enum Status: String, Sendable {
        case ok
        /// Nothing is wrong in the stacks that the caller may see.
        case limited
        /// No problem was seen, but something was not seen.
        case unknown
        case problem
    }

    private static let unknown: String = "unknown"
    private static let namesMax: Int = 5
    private static let detailLengthMax: Int = 300
    /// Any other verdict that is no problem counts as unknown, also one of a later release.
    private static let fineStates: [ServiceVerdict.State] = [
        .healthy, .running, .starting, .stopped, .completed, .scheduled, .external,
    ]

    package private(set) var version: String = SwarmSummary.unknown
    package private(set) var nodes: String = SwarmSummary.unknown
    package private(set) var quorum: String = SwarmSummary.unknown
    package private(set) var trouble: String = SwarmSummary.unknown
    private var problems: [String] = []
    /// Why something was not seen.
    private var gaps: [String] = []
    private var notes: [String] = []
    private var isLimited: Bool = false
    /// Whether further requests would fail as the last one did.
    private var isOver: Bool = false

    package var status: Status { !problems.isEmpty ? .problem : !gaps.isEmpty ? .unknown : isLimited ? .limited : .ok }

    package var details: String {
        let parts: [String] = problems + gaps + notes
        return parts.map { $0.split(whereSeparator: \.isNewline).joined(separator: " ").ellipsis(Self.detailLengthMax) }
            .joined(separator: "; ")
    }

    /// The exit status for all contexts together.
    package static func exitStatus(_ statuses: [Status]) -> Int32 {
        statuses.contains(.problem) ? 1 : statuses.contains(.unknown) ? 2 : 0
    }

    /// A context that could not be asked.
    package init(failure: String) { gaps = [failure] }

    /// Makes one request after another, so that they share one ssh login. A failure keeps what was seen before it.
    package init(asking request: Request) async {
        guard let engine = await answer("/version", request) else { return }
        guard let release = engine["SwarmdVersion"]?.text ?? engine["Version"]?.text else {
            gaps.append("the answer is not from swarmd or Docker")
            return
        }
        let isSwarmd: Bool = engine["Platform"]?["Name"]?.text == "swarmd"
        version = (isSwarmd ? "" : "docker ") + release.ellipsis(40)
        if let swarm = await answer("/info", request)?["Swarm"] { read(membership: swarm) }
        if let list = await answer("/nodes", request) { read(nodes: list.elements) }
        if let list = await answer("/services", request) { read(services: list) }
        guard isSwarmd, let stacks = await answer("/swarmd/whoami", request)?["Stacks"], stacks != .null else { return }
        isLimited = true
        notes.append("sees only the stacks " + Self.sample(stacks.elements.compactMap(\.text)))
    }

    private mutating func answer(_ path: String, _ request: Request) async -> JSONValue? {
        guard !isOver else { return nil }
        switch await request(path) {
        case .success(let value): return value
        case .failure(let error):
            isOver = [.unavailable, .deadlineExceeded, .unauthenticated].contains(error.code)
            if EngineRefusal.isLeaderless(error) {
                quorum = "no"
                problems.append("the swarm has no leader: `node ls` there says why")
            } else {
                let cause: String = error.cause.map { " (\($0))" } ?? ""
                gaps.append((path == "/version" ? "" : "GET \(path): ") + error.message + cause)
            }
            return nil
        }
    }

    private mutating func read(membership swarm: JSONValue) {
        let state: String = swarm["LocalNodeState"]?.text ?? Self.unknown
        switch state {
        case "active" where swarm["ControlAvailable"]?.isTrue == true: return
        case "active": gaps.append("the node is a worker: point the context to a manager")
        case "inactive": gaps.append("the node is in no swarm")
        case "locked": problems.append("the manager is locked: run `swarm unlock` there")
        case "error": problems.append("the node failed to take part in its swarm: " + (swarm["Error"]?.text ?? ""))
        // Docker's manager is pending while it starts without a quorum. The list of nodes tells.
        default: return
        }
        isOver = true
    }

    private mutating func read(nodes list: [JSONValue]) {
        guard !list.isEmpty else { return gaps.append("the answer lists no nodes") }
        func name(_ node: JSONValue) -> String { node["Description"]?["Hostname"]?.text ?? node["ID"]?.text ?? "?" }
        func state(_ node: JSONValue) -> String { node["Status"]?["State"]?.text ?? Self.unknown }
        func reachability(_ node: JSONValue) -> String? { node["ManagerStatus"]?["Reachability"]?.text }
        let unready: [JSONValue] = list.filter { state($0) != "ready" }
        let managers: [String] = list.compactMap(reachability)
        nodes = "\(list.count - unready.count)/\(list.count)"
        // A manager answers only with a leader's consent.
        quorum = "yes (\(managers.filter { $0 == "reachable" }.count)/\(managers.count))"
        problems += Self.listed("nodes down", unready.filter { state($0) != Self.unknown }.map(name))
        problems += Self.listed("managers unreachable", list.filter { reachability($0) == "unreachable" }.map(name))
        gaps += Self.listed("nodes unknown", unready.filter { state($0) == Self.unknown }.map(name))
        let releases: [String] = list.compactMap { (node: JSONValue) -> String? in
            let engine: JSONValue? = node["Description"]?["Engine"]
            return engine?["SwarmdVersion"]?.text ?? engine?["EngineVersion"]?.text
        }
        let distinct: [String] = Array(Set(releases))
        if distinct.count > 1 { notes += Self.listed("mixed versions", distinct) }
    }

    private mutating func read(services answer: JSONValue) {
        guard case .array(let list) = answer else { return gaps.append("the answer is no list of services") }
        if quorum == Self.unknown { quorum = "yes" }
        var (troubled, unseen): ([String], [String]) = ([], [])
        var hasOnlyCounts: Bool = false
        for service in list {
            let name: String = service["Spec"]?["Name"]?.text ?? "?"
            let counts: JSONValue? = service["ServiceStatus"]
            let mode: JSONValue? = service["Spec"]?["Mode"]
            let isJob: Bool = mode?["ReplicatedJob"] != nil || mode?["GlobalJob"] != nil
            if let word = counts?["Verdict"]?["State"]?.text {
                let verdict: ServiceVerdict = ServiceVerdict(ServiceVerdict.State(rawValue: word))
                if verdict.isProblem {
                    troubled.append("\(name) (\(word))")
                } else if !Self.fineStates.contains(verdict.state) {
                    unseen.append(name)
                }
            } else if !isJob, let running = counts?["RunningTasks"]?.integer,
                let desired = counts?["DesiredTasks"]?.integer
            {
                hasOnlyCounts = true
                if running < desired { troubled.append("\(name) (\(running)/\(desired))") }
            } else {
                // Counts do not tell whether a job has failed.
                unseen.append(name)
            }
        }
        if unseen.isEmpty || !troubled.isEmpty {
            trouble = "\(troubled.count)\(unseen.isEmpty ? "" : "+") of \(list.count)"
        }
        problems += Self.listed("services", troubled)
        gaps += Self.listed("services unknown", unseen)
        if hasOnlyCounts { notes.append("judged only by task counts") }
    }

    private static func listed(_ title: String, _ names: [String]) -> [String] {
        names.isEmpty ? [] : ["\(title): \(sample(names))"]
    }

    private static func sample(_ names: [String]) -> String {
        WarningSummary.list(names.sorted(by: NaturalOrder.precedes), limit: namesMax)
    }
}
