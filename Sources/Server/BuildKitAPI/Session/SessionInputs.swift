package import BuildPlanning
package import ImageBuilding
package import SwarmCore
import SwarmModel
import Synchronization

/// Fetches one build's Dockerfile, context, secrets and logins from its client, each when it is needed.
package struct SessionInputs: Sendable {
    /// A folder that a client offers. Services with the same context share a session for it.
    struct Folder: Sendable {
        var name: String
        var session: ClientSession
    }

    let session: ClientSession
    /// Nil if the Dockerfile is in an archive or a repository.
    var dockerfileFolder: Folder?
    var contextFolder: Folder?
    /// Names an archive on the client's standard input.
    var upload: String?
    package var bases: BaseImages = BaseImages()
    var policy: ClientPolicy?

    /// Fetches what a build needs before it can be planned. Returns warnings.
    package func prepare(_ job: BuildJob) async throws -> [String] {
        try await refuse(agents: ["default"])
        if let remote = job.options.remote { try await policy?.check(.repository(GitSource(remote))) }
        if let dockerfileFolder {
            try await policy?.check(.folder(dockerfileFolder.name))
            job.dockerfile = try await dockerfile(job.options.dockerfile, in: dockerfileFolder)
        }
        guard let upload else { return [] }
        try await policy?.check(.download(SolveTranslation.uploadPrefix + upload))
        return try await session.upload(upload) { try await job.receive($0) }
    }

    /// As in BuildKit, only the files that the steps name are fetched. Returns warnings.
    package func supply(_ needs: BuildNeeds, to job: BuildJob) async throws -> [String] {
        try await refuse(agents: needs.agents)
        for url in needs.downloads { try await policy?.check(.download(url)) }
        for source in needs.repositories { try await policy?.check(.repository(source)) }
        for id in needs.secrets.sorted() where job.secrets.values[id] == nil {
            if let value = try await session.secret(id) { try job.secrets.set(id, to: value) }
        }
        let unused: [String] = bases.unused.map {
            "the named context \($0) has no effect: no FROM or --from has that image, and a stage cannot be replaced"
        }
        guard let folder = contextFolder, needs.paths?.isEmpty != true else { return unused }
        try await policy?.check(.folder(folder.name))
        let (rules, warnings) = try await ignoreRules(of: job.options.dockerfile, folder)
        let paths: [String] = needs.paths ?? []
        var copied = try await copy(paths, from: folder, rules, to: job)
        // The client follows a link for only one of the paths that lead through it, unless the link itself is named.
        if !copied.links.isEmpty { copied = try await copy(copied.links + paths, from: folder, rules, to: job) }
        return unused + warnings + copied.warnings
    }

    /// Throws unless the client's policies allow the image.
    package func checkPolicy(image: String) async throws(SwarmError) { try await policy?.check(.image(image)) }

    /// A login without a user name is an identity token.
    package func login(for domain: String) async throws(SwarmError) -> (username: String, secret: String)? {
        let host: String = domain == ImageReference.defaultDomain ? "registry-1.docker.io" : domain
        guard let login = try await session.login(for: host), !login.secret.isEmpty else { return nil }
        return (login.username, login.secret)
    }

    /// Also returns the links that the paths lead through.
    private func copy(
        _ paths: [String], from folder: Folder, _ rules: IgnoreRules, to job: BuildJob
    ) async throws -> (links: [String], warnings: [String]) {
        let parents: Set<Substring> = Set(paths.flatMap { path in path.ranges(of: "/").map { path[..<$0.lowerBound] } })
        let links: Mutex<Set<String>> = Mutex([])
        let warnings: [String] = try await job.receiveFiles { write in
            try await folder.session.copy(from: folder.name, paths: paths, excluding: rules.patterns) { events in
                for case .entry(let entry) in events
                where entry.kind == .symbolicLink && parents.contains(entry.name[...]) {
                    _ = links.withLock { $0.insert(entry.name) }
                }
                try await write(events)
            }
        }
        return (links.withLock { $0.sorted() }, warnings)
    }

    /// No option tells of `--ssh`, so the client is asked.
    private func refuse(agents: Set<String>) async throws(SwarmError) {
        for id in agents.sorted() where await session.hasAgent(id) {
            throw SolveTranslation.refusal("--ssh", "Pass a key with --secret, and mount it in the step")
        }
    }

    private func dockerfile(_ name: String, in folder: Folder) async throws -> String {
        let names: [String] = BuildOptions.dockerfileNames(name)
        let files: SmallFiles = try await read(names, in: folder)
        for name in names { if let text = try files.text(name, maximumBytes: Dockerfile.maximumBytes) { return text } }
        let remedy: String =
            files.isBrokenLink(name)
            ? "It is a link that leads out of its folder: name its target with -f" : "Add one, or name it with -f"
        throw SwarmError(.invalidArgument, "Cannot locate specified Dockerfile: \(name). \(remedy)")
    }

    private func ignoreRules(of dockerfile: String, _ context: Folder) async throws -> (IgnoreRules, [String]) {
        var warnings: [String] = []
        let names: [String] = IgnoreRules.fileNames(dockerfile: dockerfile, usesBuilderImage: false)
        for case (let name, let folder?) in zip(names, [dockerfileFolder, context]) {
            let files: SmallFiles = try await read([name], in: folder)
            if let text = try files.text(name, maximumBytes: IgnoreRules.maximumBytes) {
                return (IgnoreRules(text), warnings)
            }
            if files.isBrokenLink(name) {
                warnings.append("\(name) has no effect: it is a link that leads out of its folder. Make it a file")
            }
        }
        return (IgnoreRules(""), warnings)
    }

    private func read(_ names: [String], in folder: Folder) async throws -> SmallFiles {
        let files = Mutex(SmallFiles())
        try await folder.session.copy(from: folder.name, paths: names, limits: SmallFiles.listLimits) { events in
            try files.withLock { try $0.receive(events) }
        }
        return files.withLock { $0 }
    }
}
