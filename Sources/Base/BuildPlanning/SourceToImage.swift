package import SwarmCore

/// Writes the Dockerfile for a builder image that follows the source-to-image convention.
package struct SourceToImage: Sendable {
    /// The builder image's name, labels and user.
    package var builder: String
    package var labels: [String: String]
    package var user: String
    /// Which of `assemble` and `run` the project has in `.s2i/bin`.
    package var ownScripts: Set<String> = []
    /// The content of `.s2i/environment`.
    package var environmentFile = ""

    package init(builder: String, labels: [String: String], user: String) {
        (self.builder, self.labels, self.user) = (builder, labels, user)
    }

    /// The build arguments become environment variables, as with `s2i build --env`.
    package func dockerfile(arguments: [String: String]) throws(SwarmError) -> String {
        let destination = labels["io.openshift.s2i.destination"] ?? "/tmp"
        let assembler = labels["io.openshift.s2i.assemble-user"] ?? user
        var variables: [String: String] = [:]
        for line in environmentFile.split(whereSeparator: \.isNewline).map(\.trimmed) where !line.hasPrefix("#") {
            if case (let name, let value?) = line.assignment { variables[name.trimmed] = value.trimmed }
        }
        variables.merge(arguments) { $1 }
        guard [destination, assembler, user].allSatisfy({ $0.isAlphanumeric(or: "/_-.:") }) else {
            throw SwarmError(.invalidArgument, "the builder image \(builder) has an invalid user or destination")
        }
        var lines = ["FROM \(builder)"]
        for (name, value) in variables.sorted(by: { $0.key < $1.key }) {
            guard !name.isEmpty, name.isAlphanumeric(or: "_-."), !value.contains(where: \.isNewline) else {
                throw SwarmError(
                    .invalidArgument,
                    "invalid variable \(name.debugDescription) for the builder image: use a name of letters, digits "
                        + "and _, and a value on one line")
            }
            lines.append("ENV \(name)=\(value.literal)")
        }
        let copy = assembler.isEmpty ? "COPY" : "COPY --chown=\(assembler.contains(":") ? assembler : assembler + ":0")"
        lines.append("\(copy) . \(destination)/src")
        // `assemble` often moves the source away.
        if !ownScripts.isEmpty { lines.append("\(copy) --chmod=755 .s2i/bin \(destination)/scripts") }
        func script(_ name: String) throws(SwarmError) -> String {
            if ownScripts.contains(name) { return "[\("\(destination)/scripts/\(name)".jsonQuoted)]" }
            guard let url = labels["io.openshift.s2i.scripts-url"] ?? labels["io.s2i.scripts-url"],
                url.hasPrefix("image://")
            else {
                throw SwarmError(
                    .invalidArgument,
                    "\(builder) is not a builder image: it needs the label io.openshift.s2i.scripts-url=image:///PATH, "
                        + "or the project needs the script .s2i/bin/\(name)")
            }
            return "[\("\(url.dropFirst("image://".count))/\(name)".jsonQuoted)]"
        }
        if assembler != user { lines.append("USER \(assembler)") }
        lines.append("RUN \(try script("assemble"))")
        if assembler != user { lines.append("USER \(user.isEmpty ? "0" : user)") }
        return (lines + ["CMD \(try script("run"))"]).joined(separator: "\n")
    }
}
