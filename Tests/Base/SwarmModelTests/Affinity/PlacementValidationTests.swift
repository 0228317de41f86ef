import SwarmModel
import Testing

private func spec(_ name: String, stack: String? = nil, _ options: [String: String] = [:]) -> ServiceSpec {
    var spec = ServiceSpec(name: stack.map { "\($0)_\(name)" } ?? name, labels: [:])
    for (key, value) in options { spec.labels?[ServiceOptionTable.prefix + key] = value }
    spec.labels?[StackLabel.namespace] = stack
    return spec
}

private func graph(_ specs: ServiceSpec...) -> AffinityGraph {
    var graph = AffinityGraph()
    for spec in specs { graph.add(spec) { name in specs.first { $0.name == name } } }
    return graph
}

private func errors(_ specs: ServiceSpec..., over stored: [ServiceSpec] = []) -> String {
    errors(of: specs, over: stored).joined(separator: "\n")
}

/// One line for each of these services that the leader would refuse. `stored` are the services that exist.
private func errors(of specs: [ServiceSpec], over stored: [ServiceSpec]) -> [String] {
    let after = Dictionary((stored + specs).map { ($0.name.lowercased(), $0) }) { _, last in last }
    var graph = AffinityGraph()
    for spec in after.values { graph.add(spec) { after[$0] } }
    return specs.compactMap { spec -> String? in
        let old: ServiceSpec? = stored.last { $0.name == spec.name }
        let isTied: Bool = !PlacementValidation.newTargets(of: spec, replacing: old).isEmpty
        let conflict: AffinityConflict? = isTied ? graph.conflict(involving: spec.name.lowercased()) : nil
        let problem: String? = PlacementValidation.problem(of: spec, replacing: old) ?? conflict?.message()
        return problem.map { "service \(spec.name): \($0)" }
    }
}

@Suite struct PlacementValidationTests {
    @Test(arguments: [
        ("db", "shop_db"), ("DB", "shop_db"), ("shop_db", "shop_db"), ("ops/db", "ops_db"), ("/db", "db"),
    ])
    func `a name is resolved within the service's stack`(item: String, name: String) {
        #expect(graph(spec("web", stack: "shop", ["placement.with": item])).partners(of: "shop_web") == [name])
    }

    @Test func `a name does not reach a stack whose name begins alike`() {
        let rules = graph(spec("web", stack: "a", ["placement.avoid": "b_c"]), spec("c", stack: "a_b"))
        #expect(rules.rivals(of: "a_b_c").isEmpty)
    }

    @Test func `avoid binds both services, and with only the one that has the label`() {
        let rules = graph(spec("web", ["placement.avoid": "batch", "placement.with": "cache"]))
        #expect(rules.rivals(of: "web") == ["batch"] && rules.rivals(of: "batch") == ["web"])
        #expect(rules.partners(of: "cache").isEmpty && rules.followers(of: "cache") == ["web"])
    }

    @Test func `a contradiction names both keys and the services`() {
        #expect(
            errors(spec("web", ["placement.with": "db", "placement.avoid": "db"]))
                == "service web: com.swarmd.placement.avoid contradicts com.swarmd.placement.with: web must share a "
                + "node with db, but web avoids db. Remove one of the rules")
    }

    @Test(arguments: 0..<3)
    func `a contradiction through other services is found, whichever comes last`(last: Int) {
        var specs = [
            spec("a", ["placement.with": "b,c"]), spec("b", ["placement.with": "d"]),
            spec("c", ["placement.avoid": "d"]),
        ]
        let added = specs.remove(at: last)
        #expect(errors(of: specs, over: []).isEmpty)
        #expect(errors(added, over: specs).contains("a must share a node with c and d, but c avoids d"))
    }

    @Test func `rules that can hold together are accepted`() {
        #expect(errors(spec("a", ["placement.with": "b"]), spec("b", ["placement.with": "a"])) == "")
        #expect(errors(spec("a", ["placement.with": "b", "placement.avoid": "a"])) == "")
        let rivals = spec("a", ["placement.with": "log", "placement.avoid": "b"])
        #expect(errors(rivals, spec("b", ["placement.with": "log"])) == "")
    }

    @Test func `a chain of services has a limit`() {
        let chain = (1...AffinityGraph.maximumGroupSize).map { spec("s\($0)", ["placement.with": "s\($0 + 1)"]) }
        #expect(errors(of: chain.dropLast(), over: []).isEmpty)
        #expect(errors(of: chain, over: []).first?.contains("more than 64 services") == true)
    }

    @Test func `labels that do not suit the service are refused, unless it has them already`() {
        var (global, job) = (spec("agent", ["placement.sticky": "true"]), spec("job", ["rebalance": "true"]))
        global.mode = ServiceMode(global: GlobalMode())
        job.mode = ServiceMode(replicatedJob: ReplicatedJobMode())
        var large = spec("db", ["placement.sticky": "true"])
        large.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1001))
        #expect(errors(global).contains("placement.sticky cannot be used: a global service"))
        #expect(errors(job).contains("rebalance cannot be used: a job's tasks"))
        #expect(errors(large).contains("more than 1000 tasks"))
        #expect(errors(spec("web", ["placement.with": "web"])).contains("names the service itself"))
        #expect(errors(global, job, large, over: [global, job, large]) == "")
    }
}
