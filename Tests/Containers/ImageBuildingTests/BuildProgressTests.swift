import Testing

@testable import ImageBuilding

struct BuildProgressTests {
    @Test func hidesEveryTagOfTheCache() {
        var progress = BuildProgress(names: [:])
        let shown = progress.show(
            """
            STEP 2/2: CMD true
            COMMIT localhost/cache:aa-0
            Successfully tagged localhost/cache:aa-0
            Successfully tagged localhost/cache:bb-0

            """)
        #expect(shown == "STEP 2/2: CMD true\n")
    }

    @Test func namesTheStepAndTheFileThatIsMissing() {
        var progress = BuildProgress(names: [:])
        _ = progress.show(
            """
            STEP 2/2: COPY nothing /
            Error: building at STEP "COPY nothing /": checking on sources under "/jobs/1/context": \
            copier: stat: "/nothing": no such file or directory

            """)
        #expect(
            progress.failure == """
                the build failed at STEP 2/2: COPY nothing /: "/nothing": no such file or directory. \
                Check the path, and that .dockerignore allows it
                """)
    }
}
