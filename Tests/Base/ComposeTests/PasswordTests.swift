import Foundation
import SwarmModel
import Testing

@testable import Compose

@Suite struct PasswordTests {
    private func plan(_ file: String) throws -> StackPlan {
        let old = try specs(file.replacing("SECRET", with: "hunter1"))
        return StackPlan(try specs(file.replacing("SECRET", with: "hunter2")), over: VersionTests.deployed(old))
    }

    private func service(_ keys: String) -> String { "services: {a: {image: x, \(keys)}}" }

    private func checkHidden(_ plan: StackPlan, key: String) throws {
        #expect(plan.changes.flatMap(\.fields).compactMap(\.line) == ["\(key): <redacted> -> <redacted>"])
        #expect(!String(decoding: try JSONEncoder().encode(plan), as: UTF8.self).contains("hunter"))
        let shown = plan.withValues.lines.joined()
        #expect(shown.contains("hunter1") && shown.contains("hunter2"))
    }

    @Test(arguments: [
        ("environment: {P: SECRET}", "environment.P"), ("command: [SECRET]", "command"),
        ("entrypoint: [sh, SECRET]", "entrypoint"), ("entrypoint: ['sh SECRET']", "entrypoint"),
        ("healthcheck: {test: ping SECRET}", "healthcheck.test"), ("labels: {any: SECRET}", "labels.any"),
        ("logging: {driver: splunk, options: {splunk-token: SECRET}}", "logging.options.splunk-token"),
        ("x-swarmd: {drain.pre-stop: quit SECRET}", "x-swarmd.drain.pre-stop"),
        ("x-swarmd: {ready.http: '80/up?key=SECRET'}", "x-swarmd.ready.http"),
        (
            "deploy: {labels: {traefik.http.middlewares.m.basicauth.users: SECRET}}",
            "deploy.labels.traefik.http.middlewares.m.basicauth.users"
        ),
        (
            "deploy: {labels: {traefik.http.routers.r.rule: 'Header(`Key`, `SECRET`)'}}",
            "deploy.labels.traefik.http.routers.r.rule"
        ),
    ])
    func `a changed password is a change, and is shown only on request`(keys: String, key: String) throws {
        try checkHidden(plan(service(keys)), key: key)
    }

    @Test func `the options of a volume and of a network are hidden`() throws {
        let volume = "\nvolumes: {data: {driver_opts: {type: cifs, device: //nas/a, o: 'password=SECRET'}}}"
        try checkHidden(plan(service("volumes: ['data:/d']") + volume), key: "volumes[/d].volume.driver_opts.o")
        let network = "\nnetworks: {default: {driver_opts: {token: SECRET}}}"
        try checkHidden(plan(service("init: true") + network), key: "driver_opts.token")
    }

    @Test(arguments: [
        "hostname: SECRET", "entrypoint: [SECRET]", "x-swarmd: {ready.http: 80/SECRET}",
        "deploy: {labels: {traefik.http.routers.r.rule: 'Host(`SECRET`)'}}",
    ])
    func `names and routes are shown`(keys: String) throws {
        #expect(try plan(service(keys)).lines.joined().contains("hunter2"))
    }

    @Test func `a value that is added or removed keeps its empty side`() throws {
        let (old, new) = (try specs(service("environment: {A: x}")), try specs(service("environment: {B: x}")))
        #expect(
            StackPlan(new, over: VersionTests.deployed(old)).lines.dropFirst() == [
                "    environment.A: <redacted> -> (none)", "    environment.B: (none) -> <redacted>",
            ])
    }
}
