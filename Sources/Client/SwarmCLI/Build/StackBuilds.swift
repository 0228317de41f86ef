import BuildPlanning
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// `--build`: builds all of a stack's images before anything is changed, and pins the services to their digests.
enum StackBuilds {
    static let flag = Flag("build", .bool, "Build the images of the services that have a build key")

    /// Progress goes to standard error, so that a plan in JSON stays valid.
    static func run(_ builds: [StackBuild], for specs: inout StackSpecs, _ invocation: Invocation) async throws {
        guard !builds.isEmpty else { return }
        let (console, isQuiet) = (invocation.console, invocation.isOn("quiet"))
        let architecture = try await invocation.client.json("/version")["Arch"]?.text
        for build in builds {
            guard let index = specs.services.firstIndex(where: { $0.key == build.service }),
                var reference = build.options.names.first.flatMap({ ImageReference($0) })
            else { continue }
            let name = specs.services[index].spec.name
            var client = BuildClient(
                context: context(of: build, invocation), options: build.options, dockerfileText: build.inlineDockerfile)
            (client.secretFiles, client.uploaded) = (build.secretFiles, invocation.hosted?.files)
            client.privateFiles = build.privateFiles
            client.options.sharedMemoryBytes = try build.sharedMemory.map(ByteCount.flag.parse)
            if !isQuiet { console.writeError(bytes: Array("Building \(name.printable)\n".utf8)) }
            let digest: String
            do {
                digest = try await client.run(invocation.client, isQuiet: isQuiet, console) {
                    console.writeError(bytes: Array($0.utf8))
                }.digest
            } catch {
                let reason = (error as? CommandFailure)?.message ?? "\(error)"
                throw CommandFailure("cannot build service \(name): \(reason)\nNo service was changed.")
            }
            guard !digest.isEmpty else { throw CommandFailure("--build needs swarmd: this daemon reported no digest") }
            (reference.tag, reference.digest) = (reference.effectiveTag, digest)
            var task = specs.services[index].spec.taskTemplate
            task.containerSpec?.image = reference.familiar
            if task.placement?.platforms == nil, let architecture {
                task.placement = task.placement ?? Placement()
                task.placement?.platforms = [Platform(architecture: architecture, os: "linux")]
            }
            specs.services[index].spec.taskTemplate = task
        }
    }

    /// A relative folder starts at the directory of the first stack file.
    private static func context(of build: StackBuild, _ invocation: Invocation) -> String {
        let context = build.context
        if GitSource.isRemote(context) || context.hasPrefix("/") { return context }
        if context.hasPrefix("~/"), let home = invocation.environment["HOME"] { return home + context.dropFirst() }
        let file = invocation.list("compose-file").first?.prefix { $0 != "," } ?? ""
        return (file.lastIndex(of: "/").map { String(file[...$0]) } ?? "") + context
    }
}
