import GoTemplate
package import Ports
package import SwarmCore

/// The facts about a container from which the options `tag`, `labels` and `env` select.
package struct LogOrigin: Sendable {
    package var containerID = ""
    /// Without a leading slash.
    package var name = ""
    package var imageID = ""
    package var imageName = ""
    package var arguments: [String] = []
    package var environment: [String] = []
    package var labels: [String: String] = [:]
    package var createdAt = Timestamp.zero
    /// The node's host name.
    package var hostname: String
    /// Nil for a container that is no task's.
    package var task: TaskOrigin?

    /// Every record repeats the tag and the attributes.
    static let attributeBytesMax = 64 * 1024

    package init(hostname: String) { self.hostname = hostname }

    package init(_ container: ContainerInfo, hostname: String) {
        self.hostname = hostname
        (containerID, name, createdAt) = (container.id, container.name, container.createdAt)
        (imageID, imageName) = (container.imageID, container.image)
        (arguments, environment) = (container.arguments, container.environment)
        labels = container.labels.filter { !$0.key.hasPrefix("com.swarmd.") }
    }

    /// The labels and environment variables that the options select. A variable replaces a label of the same name.
    package func attributes(_ options: [String: String]) throws(SwarmError) -> [String: String] {
        var variables: [String: String] = [:]
        for entry in environment {
            let parts = entry.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            variables[String(parts[0])] = parts.count > 1 ? String(parts[1]) : ""
        }
        let selected = try Self.select(labels, by: "labels", options)
            .merging(try Self.select(variables, by: "env", options)) { $1 }
        try Self.checkSize(selected.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }, of: "labels and env")
        return selected
    }

    /// The attributes and, if the option is set, the tag: the `attrs` of `json-file` and the text of `logs --details`.
    package func details(_ options: [String: String]) throws(SwarmError) -> [String: String] {
        var details = try attributes(options)
        if let tag = try tag(options), !tag.isEmpty { details["tag"] = tag }
        return details
    }

    /// Renders the option `tag`. Nil if it is not set.
    package func tag(_ options: [String: String]) throws(SwarmError) -> String? {
        guard let text = options["tag"], !text.isEmpty else { return nil }
        let fields = templateFields(options)
        let attributes = TemplateValue.map(try attributes(options).mapValues { .string($0) })
        let functions = [
            "index": Template.Function(Self.index), ".ExtraAttributes": Template.Function { _ in attributes },
        ]
        let tag: String
        do throws(TemplateError) {
            let template = try Template(parsing: text, functions: functions)
            if let unknown = template.fields().first(where: { fields[$0] == nil && $0 != "ExtraAttributes" }) {
                throw TemplateError("can't evaluate field \(unknown)")
            }
            tag = try template.render(.map(fields))
        } catch {
            throw SwarmError(.invalidArgument, "invalid tag '\(text)': \(error.message)")
        }
        try Self.checkSize(tag.utf8.count, of: "tag")
        return tag
    }

    private func templateFields(_ options: [String: String]) -> [String: TemplateValue] {
        let texts = [
            "ID": String(containerID.prefix(12)), "FullID": containerID, "ContainerID": containerID, "Name": name,
            "ContainerName": "/" + name, "ImageID": String(imageID.prefix(12)), "ImageFullID": imageID,
            "ContainerImageID": imageID, "ImageName": imageName, "ContainerImageName": imageName,
            "Command": arguments.joined(separator: " "), "ContainerEntrypoint": arguments.first ?? "",
            "ContainerCreated": createdAt.description, "Hostname": hostname, "DaemonName": "docker",
        ]
        var fields = texts.mapValues { TemplateValue.string($0) }
        fields["ContainerArgs"] = .list(arguments.dropFirst().map { .string($0) })
        fields["ContainerEnv"] = .list(environment.map { .string($0) })
        fields["ContainerLabels"] = .map(labels.mapValues { .string($0) })
        fields["Config"] = .map(options.mapValues { .string($0) })
        return fields
    }

    /// Go's `index` for maps of strings, where a missing key gives the empty string.
    @Sendable private static func index(_ arguments: [TemplateValue]) throws(TemplateError) -> TemplateValue {
        switch (arguments.count, arguments.first, arguments.last) {
        case (2, .map(let entries), .string(let key)): return entries[key] ?? .string("")
        case (2, .list(let items), .int(let position)) where position >= 0 && position < items.count:
            return items[Int(position)]
        default: throw TemplateError("expected a map and a key, or a list and a position in it")
        }
    }

    private static func select(
        _ candidates: [String: String], by option: String, _ options: [String: String]
    ) throws(SwarmError) -> [String: String] {
        let names = Set((options[option] ?? "").split(separator: ",").map(String.init))
        guard let pattern = options[option + "-regex"], !pattern.isEmpty else {
            return candidates.filter { names.contains($0.key) }
        }
        let ignoresCase = pattern.hasPrefix("(?i)")
        let expression = NamePattern(ignoresCase ? pattern.dropFirst(4).lowercased() : pattern)
        // NamePattern would read counts, named classes and most escaped letters as plain text.
        let isSupported = zip(" " + pattern, pattern).allSatisfy { previous, character in
            previous == "\\"
                ? !character.isLetter || "dw".contains(character)
                : character != "{" && (previous, character) != ("[", ":")
        }
        guard expression.isValid, isSupported else {
            throw SwarmError(
                .invalidArgument,
                "error parsing regexp in \(option)-regex: `\(pattern)`. "
                    + #"Use at most \#(NamePattern.lengthMax) bytes of text and . [] * + ? | () ^ $ \d \w (?i)"#)
        }
        return candidates.filter { key, _ in
            names.contains(key) || expression.matches(ignoresCase ? key.lowercased() : key)
        }
    }

    private static func checkSize(_ bytes: Int, of options: String) throws(SwarmError) {
        guard bytes > attributeBytesMax else { return }
        throw SwarmError(
            .invalidArgument,
            "the text added to each line by \(options) is \(bytes) bytes long, and the limit is \(attributeBytesMax)")
    }
}
