import Compose

/// `swarmctl stack schema`.
enum StackSchemaVerb {
    static let command = Command("schema", "Print the JSON schema of stack files, for editors") { invocation in
        invocation.console.write(StackSchema.text)
    }.withoutDaemon()
}
