import SwarmCore
import SwarmModel
import Testing

@testable import Compose

/// mesh.sh gives the configurations to Envoy itself.
struct MeshTranslationTests {
    private func file(web: String = "{}", api: String = "{port: 8080}", keys: String = "") -> String {
        """
        services:
          web: {image: x, x-swarmd: {mesh: \(web)}}
          api: {image: x, x-swarmd: {mesh: \(api)}, \(keys)}
          plain: {image: x}
        """
    }

    private func config(_ name: String, in stack: StackSpecs) -> String {
        let data: String = stack.configs.first { $0.name == name }?.data ?? ""
        return String(decoding: Base64.decode(lenient: data) ?? [], as: UTF8.self)
    }

    @Test func `mesh adds a proxy, and leaves other services alone`() throws {
        let stack = try specs(file())
        #expect(stack.servicesInOrder.map(\.key) == ["api-mesh", "api", "plain", "web-mesh", "web"])
        #expect(stack.services[1].spec.options.containerIdentity && stack.warnings.isEmpty)
        #expect(try stack.services[2].spec == specs("services: {plain: {image: x}}").services[0].spec)
        #expect(config("st_web-mesh", in: stack).contains("spiffe://[^/]+/stack/st/service/api"))
        for service in stack.services { try OptionValidation.check(service.spec, stored: []) }
    }

    @Test func `the printed file deploys the same`() throws {
        let text = file(web: "{routes: [{service: api, headers: {z: '1.10', a: b}, to: {api: 1}}]}")
        let (first, second) = (try specs(text), try specs(load(text).rendered))
        #expect(first.configs == second.configs && first.services.map(\.spec) == second.services.map(\.spec))
    }

    @Test(arguments: [
        ("{routes: [{service: nope}]}", "unknown service"), ("{routes: [{service: api, to: plain}]}", "not served"),
        ("{routes: [{service: api, mirror: nope}]}", "unknown service"), ("{routes: [{to: api}]}", "required"),
        ("{routes: [{service: api, to: {api: 0}}]}", "above 0"), ("{routes: [{service: api, delay: 5}]}", "duration"),
        ("{routes: [{service: api, status: {code: 503, share: 5}}]}", "percent"), ("{prot: 80}", "not a known key"),
        (#"{routes: [{service: api, headers: {a: "b\nc"}}]}"#, "one line"), ("{port: 443}", "another port"),
        ("{port: 70000}", "65535"), ("{allow: [api]}", "needs port"), ("{port: 80, allow: ~}", "must be SERVICE"),
        ("{port: 80, allow: [{from: api, paths: []}]}", "empty"), ("{tracing: 'https://x'}", "without TLS"),
        ("{port: 80, allow: [{from: api, paths: ['/*/a']}]}", "must be a path"), ("8080", "must be a mapping"),
        ("{config: ./e.yml, tracing: x}", "with config"), ("{config: own}", "undefined config"),
        ("{config: ./e.yml}", "no such file"), ("{calls: [api]}", "STACK/SERVICE"),
        ("{resources: {limits: {memory: much}}}", "invalid size"),
    ])
    func `bad input is refused with its line`(mesh: String, reason: String) {
        let message = refusal(file(web: mesh))
        #expect(message.hasPrefix("stack.yml:2:") && message.contains(reason) && !message.contains("\n"), "\(message)")
    }

    @Test(arguments: [
        ("", "*:443", 0), ("ports: ['80:8080']", "*:443", 1),
        ("deploy: {labels: {traefik.http.services.a.loadbalancer.server.port: 8080}}", "*:443,/edge:8080", 0),
        ("deploy: {labels: {com.swarmd.allow.from: 'web:443'}}", "web:443", 0),
        ("deploy: {labels: {com.swarmd.allow.from: none}}", "none", 0),
        ("deploy: {labels: {com.swarmd.allow.from: 'web:8080,plain:53'}}", "web:8080,plain:53,web:443", 1),
    ])
    func `the plain port is closed, or the user is told`(keys: String, list: String, warnings: Int) throws {
        let stack = try specs(file(keys: keys))
        #expect(stack.services[0].spec.labels?[AllowRule.label] == list && stack.warnings.count == warnings)
    }

    @Test func `hosts with an underscore bypass the proxy, and calls that will fail are named`() throws {
        let text = file(keys: "environment: {A: 'http://u:p@db_main:80/', B: 'http://st_api/', NO_PROXY: lan}")
        let stack = try specs(text + "\n  old: {image: x, command: 'wget http://api:8080'}")
        let variables: [String] = stack.services[0].spec.taskTemplate.containerSpec?.env ?? []
        #expect(variables.contains("no_proxy=localhost,127.0.0.1,lan,db_main"))
        #expect(stack.warnings.map(\.path) == ["services.api", "services.old"])
    }

    @Test func `an own file replaces the configuration`() throws {
        let stack = try specs(file(api: "{port: 80, config: e.yml}"), files: ["/p/e.yml": "own"])
        #expect(config("st_api-mesh", in: stack) == "own")
    }

    @Test func `a service that leaves the mesh leaves no proxy behind`() throws {
        let (inside, outside) = (try specs(file()), try specs(file(api: "false")))
        let state = Revision(1, of: inside).state
        let plan = StackPlan(outside, over: state)
        #expect(plan.changes.filter { $0.action == .remove }.map(\.name) == ["st_api-mesh"])
    }

    @Test func `a running proxy waits for the new destination of a route`() throws {
        let state = Revision(1, of: try specs(file())).state
        let next: String = "\n  next: {image: x, depends_on: [web], x-swarmd: {mesh: {port: 80}}}"
        let wanted = try specs(file(web: "{routes: [{service: api, to: next}]}") + next)
        let stack = StackVersions.resolve(wanted, over: state)
        var rollout = StackRollout(stack, StackPlan(stack, over: state), over: state)
        for _ in 0..<3 { for key in rollout.next() { rollout.receive(.applied(key)) } }
        #expect(rollout.waiting.map(\.reason) == ["next to be healthy"])
    }
}
