import SwarmModel
import Testing

@Suite struct RedactionRuleTests {
    @Test(arguments: [
        (["/bin/redis-server", "--requirepass", "x"], ["/bin/redis-server", "<redacted>"]), (["sh"], ["sh"]), ([], []),
        (["redis-server --requirepass x"], ["<redacted>"]), (["KEY=x", "run"], ["<redacted>"]),
        (["-px"], ["<redacted>"]),
    ])
    func `only a program's name stays`(words: [String], expected: [String]) {
        #expect(Redaction.commandLine(words) == expected)
    }

    @Test func `a viewer keeps labels, but no option that holds a command`() {
        let commands = ServiceOptionTable.rows.filter { $0.syntax.name == "command" }
        #expect(commands.count > 5)
        for row in commands { #expect(Redaction.forViewers.label(row.label, "dump -px") == Redaction.placeholder) }
        let kept = ["traefik.http.middlewares.a.basicauth.users": "me:hash", "com.swarmd.cron.schedule": "0 0 ? * *"]
        #expect(Redaction.forViewers.labels(kept) == kept)
        #expect(Redaction.forViewers.label("com.swarmd.health.http", "80/up?key=x") == "80/up?<redacted>")
    }

    @Test func `an error keeps a missing program's name, but not a command line in its place`() {
        func shown(_ word: String) -> String {
            var container = ContainerSpec(image: "redis")
            container.args = [word]
            return Redaction.error("exec: \(word): not found", of: [TaskSpec(containerSpec: container)])
        }
        #expect(shown("redis-server") == "exec: redis-server: not found")
        #expect(shown("redis-server -a sesame --port=1") == "exec: [hidden]: not found")
    }
}
