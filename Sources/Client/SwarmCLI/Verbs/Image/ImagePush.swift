import SwarmClient
import SwarmModel

extension ImageVerbs {
    static let push = Command(
        "push", "Upload an image to a registry", usage: "[OPTIONS] NAME[:TAG]", arguments: .exactly(1),
        flags: [
            Flag("all-tags", short: "a", .bool, "Push all tags of an image to the repository"),
            Flag("quiet", short: "q", .bool, "Suppress verbose output"),
        ]
    ) { invocation in
        let (name, isQuiet) = (invocation.arguments[0], invocation.isOn("quiet"))
        guard var reference = ImageReference(name) else {
            throw CommandFailure("invalid reference format: \(name)")
        }
        guard reference.digest == nil else { throw CommandFailure("cannot push a digest reference") }
        if invocation.isOn("all-tags") {
            guard reference.tag == nil else { throw CommandFailure("tag can't be used with --all-tags/-a") }
        } else if reference.tag == nil {
            reference.tag = ImageReference.defaultTag
            if !isQuiet { invocation.console.print("Using default tag: \(ImageReference.defaultTag)") }
        }
        let query: Query = ["tag": reference.tag ?? ""]
        let stream = try await invocation.client.stream(
            .post, "/images/\(reference.familiarName)/push", query,
            headers: RegistryLogin.header(for: name).map { [("X-Registry-Auth", $0)] } ?? [])
        try await ProgressStream.show(stream, invocation, quiet: isQuiet)
        if isQuiet { invocation.console.print(reference.tag == nil ? reference.repository : reference.canonical) }
    }
}
