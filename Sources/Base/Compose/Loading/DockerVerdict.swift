/// Whether `docker stack deploy` would refuse the files that were named with `-c`. Such files are written for Compose.
struct DockerVerdict {
    private var documents: [Value] = []
    private var context: StackLoader.FileContext?
    private var known: Bool?

    init() {}

    /// Takes the parser's documents and warnings. The context has the variables of `.env` too, so that the verdict does
    /// not depend on where a value is set.
    init(_ documents: [Value], _ context: StackLoader.FileContext, warnings: [Diagnostic]) {
        (self.documents, self.context) = (documents, context)
        if warnings.contains(where: { $0.kind == .repeatedMerge }) { known = true }
    }

    /// Checks the files by Docker's rules when it is first asked. It reads no file.
    mutating func isRefusal() -> Bool {
        let verdict: Bool = known ?? judge()
        known = verdict
        return verdict
    }

    private func judge() -> Bool {
        guard let context else { return false }
        let options = StackOptions(dialect: .docker, workingDirectory: context.directory)
        var loader = StackLoader(options, FilesInMemory(), directory: context.directory)
        var minor: Int?
        var hasImage: [String: Bool] = [:]
        for document in documents {
            guard let tree = loader.checked(document, context) else { return true }
            loader.checkVersions(tree, &minor)
            for service in tree["services"]?.entries ?? [] {
                hasImage[service.key] = hasImage[service.key] == true || service.value["image"] != nil
            }
        }
        return loader.findings.hasErrors || hasImage.values.contains(false)
    }
}
