/// The options of one `RUN --mount`.
struct RunMount: Sendable {
    private static let plainOptions: Set = [
        "type", "target", "dst", "destination", "id", "sharing", "mode", "uid", "gid", "ro", "readonly", "rw",
        "readwrite", "size", "required",
    ]

    private(set) var from: String?
    private var type = "bind"
    private var options: [(name: String, value: String?)] = []

    init(_ text: String) {
        for option in text.split(separator: ",").map(\.assignment) {
            switch option.name {
            case "from": from = option.value
            case "type": type = option.value ?? ""
            default: options.append(option)
            }
        }
    }

    var bindsContext: Bool { type == "bind" && from == nil }

    /// What decides whether the step's cached result is still valid. A variable could name anything.
    var sourcePath: String {
        let path = options.last { $0.name == "source" || $0.name == "src" }?.value ?? "."
        return path.contains("$") ? "." : path
    }

    /// Why a confined build may not use this mount. buildah 1.28 resolves sources and cache IDs on the node, and
    /// follows links and `..` there. Sources in the context are checked separately.
    var hostAccess: String? {
        guard ["bind", "cache", "tmpfs"].contains(type) else { return "[host-path] a mount of type \(type) is refused" }
        guard type == "bind" || from == nil else { return "[host-path] a \(type) mount cannot have from=" }
        for (name, value) in options {
            let value = value ?? ""
            if value.contains("$") || value.contains("..") || value.contains("=") {
                return "[host-path] the mount option \(name) contains a variable, \"=\" or \"..\": write a plain value"
            }
            let isSource = name == "source" || name == "src"
            if isSource, bindsContext || ["/", "."].contains(value) { continue }
            guard Self.plainOptions.contains(name) else {
                return "[host-path] the mount option \(name) is refused: mount the whole stage, or use COPY --from"
            }
        }
        return nil
    }

    func flag(from image: String?) -> String {
        var words = ["--mount=type=\(type)"]
        if let image { words.append("from=\(image)") }
        for (name, value) in options { words.append(value.map { "\(name)=\($0)" } ?? name) }
        return words.joined(separator: ",")
    }
}
