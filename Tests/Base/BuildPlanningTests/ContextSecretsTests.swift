import Testing

@testable import BuildPlanning

@Suite struct ContextSecretsTests {
    private func secrets(_ steps: String, ignoring rules: String = "") throws -> ContextSecrets {
        let plan = try BuildPlan(
            Dockerfile("FROM base AS first\nFROM base\n" + steps), arguments: ["FILE": ".env"], target: nil,
            architecture: "amd64")
        return ContextSecrets([[".env"], ["db/db"]], plan: plan, rules: IgnoreRules(rules))
    }

    @Test(arguments: [
        "COPY . /app", "COPY * /app/", "ADD ./ /app", "COPY db /db", "COPY db/* /db/", "COPY .* /app/",
        "RUN --mount=type=bind,target=/src make", "COPY --from=first .env /\nCOPY . /app", "COPY --parents ** /",
    ])
    func `a step that takes a folder gets no secret, and the user is told`(steps: String) throws {
        let found = try secrets(steps)
        #expect(found.omitted == [".env", "db/db"])
        #expect(found.notices.map { $0.hasPrefix("left out") } == [true])
    }

    @Test(arguments: [
        "COPY .env /", "COPY a ./.env /app/", "COPY .env* /", #"ADD [".env", "/"]"#, "ARG FILE\nCOPY $FILE /",
        "RUN --mount=source=.env,target=/e cat /e", "COPY --parents **/.env /",
    ])
    func `a step gets the file that it names`(steps: String) throws {
        let found = try secrets(steps)
        #expect(found.omitted == ["db/db"] && found.notices.isEmpty)
    }

    @Test func `a named file that another step takes with its folder is warned of`() throws {
        let found = try secrets("COPY db/db /key\nCOPY db /db")
        #expect(found.omitted == [".env"] && found.notices.map { $0.hasPrefix("db/db may hold") } == [true])
    }

    @Test func `the ignore file can leave a file out silently, or ask for it by name`() throws {
        let found = try secrets("COPY . /app", ignoring: "db\n!.env")
        #expect(found.omitted.isEmpty && found.notices.isEmpty)
        #expect(try secrets("COPY . /app", ignoring: "*\n!db").omitted == ["db/db"])
    }

    @Test func `a build without a Dockerfile gets none`() {
        let found = ContextSecrets([[".env"]], plan: nil, rules: IgnoreRules(""))
        #expect(found.omitted == [".env"] && found.notices.count == 1)
    }
}
