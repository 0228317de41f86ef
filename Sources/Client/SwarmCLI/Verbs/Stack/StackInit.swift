import Compose
import Glibc
import SwarmCore

/// `swarmctl stack init`.
enum StackInit {
    static let command = Command(
        "init", "List the templates, or write one into the current directory",
        usage: "[\(StackTemplate.all.map(\.name).joined(separator: "|"))]", arguments: .atMost(1)
    ) { invocation in
        let console: Console = invocation.console
        guard let name = invocation.arguments.first else {
            return console.write(
                Table([["TEMPLATE", "DESCRIPTION"]] + StackTemplate.all.map { [$0.name, $0.summary] }).text)
        }
        guard let template = StackTemplate.all.first(where: { $0.name == name }) else {
            let names: String = StackTemplate.all.map(\.name).joined(separator: ", ")
            throw CommandFailure("there is no template \"\(name.printable)\". Choose one of \(names).")
        }
        var files: [String: String] = template.files(among: invocation.templateFiles())
        // The template works without the schema, so an existing one is no reason to refuse.
        let hasSchema: Bool = LocalFile.isPlain(StackSchema.fileName) != nil
        if !hasSchema { files[StackSchema.fileName] = StackSchema.text }
        do throws(SwarmError) {
            try create(files)
        } catch {
            throw CommandFailure("cannot write the template \(name): \(error.message). Nothing was written.")
        }
        if hasSchema {
            console.complain(
                "Kept the existing \(StackSchema.fileName). `swarmctl stack schema` prints the current one.")
        }
        let created: [String] = files.keys.sorted().map { "Created " + $0 }
        console.write((created + ["", "Next:"] + template.nextCommands.map { "  " + $0 }).printableLines)
    }.withoutDaemon()

    /// Creates all files or none.
    ///
    /// The modes ignore the umask, because a build copies them into an image that runs as another user.
    private static func create(_ files: [String: String]) throws(SwarmError) {
        let taken: [String] = files.keys.sorted().filter { LocalFile.isPlain($0) != nil }
        guard taken.isEmpty else {
            throw SwarmError(.conflict, "it would overwrite \(taken.joined(separator: ", ")). Use an empty directory")
        }
        let mask: mode_t = umask(0o022)
        Interrupt.watch()
        var unfinished: [String] = []
        defer {
            for path in unfinished.reversed() { _ = unsafe remove(path) }
            umask(mask)
            Interrupt.ignore()
        }
        func failure(_ path: String) -> SwarmError { SwarmError(.unknown, "\(path): \(LocalFile.reason(errno))") }
        for (path, text) in files.sorted(by: { $0.key < $1.key }) {
            let folders: [String] = path.indices.filter { path[$0] == "/" }.map { String(path[..<$0]) }
            for folder in folders where LocalFile.isFolder(folder) != true {
                guard unsafe mkdir(folder, 0o755) == 0 else { throw failure(folder) }
                unfinished.append(folder)
            }
            let mode: mode_t = text.hasPrefix("#!") ? 0o755 : 0o644
            let descriptor: CInt = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
            guard descriptor >= 0 else { throw failure(path) }
            defer { close(descriptor) }
            unfinished.append(path)
            try LocalFile.write(Array(text.utf8), to: descriptor, path)
        }
        unfinished = []
    }
}
