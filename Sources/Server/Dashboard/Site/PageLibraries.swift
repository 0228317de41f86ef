import FoundationEssentials
import HostSystem

/// The libraries that the page gets from Debian's packages. Each is one script and one style sheet, and both are empty
/// if a part is missing, so that no request fails.
package enum PageLibraries {
    private static let editorScripts = [
        "lib/codemirror.js", "mode/yaml/yaml.js", "addon/hint/show-hint.js", "addon/display/placeholder.js",
    ]
    /// Debian 12 has only the first of these folders.
    private static let terminalFolders = [
        "xterm/lib", "xterm/css", "xterm-addon-canvas/lib", "xterm-addon-unicode11/lib",
    ]

    /// The texts by name.
    package static func files(in share: String = "/usr/share") -> [String: String] {
        editor(in: share + "/javascript/codemirror/").merging(terminal(in: share + "/nodejs/")) { first, _ in first }
    }

    /// CodeMirror 5, from `libjs-codemirror`.
    private static func editor(in root: String) -> [String: String] {
        let scripts = editorScripts.map { SystemFile.text(root + $0) }
        return library("codemirror", scripts: scripts, styles: [SystemFile.text(root + "lib/codemirror.css")])
    }

    /// xterm.js, from `node-xterm`. The script exports its CommonJS modules by path, and the page links them.
    private static func terminal(in root: String) -> [String: String] {
        let paths = terminalFolders.flatMap { folder in
            ((try? FileManager.default.subpathsOfDirectory(atPath: root + folder)) ?? []).map { folder + "/" + $0 }
        }
        let modules = paths.filter { $0.hasSuffix(".js") && !$0.hasSuffix(".test.js") }.sorted().map { path in
            "\"/\(path)\"(module, exports, require) {\n\(SystemFile.text(root + path))\n},"
        }
        let styles = paths.filter { $0.hasSuffix("/xterm.css") }.map { SystemFile.text(root + $0) }
        return library("xterm", scripts: ["export default {"] + modules + ["};"], styles: styles)
    }

    private static func library(_ name: String, scripts: [String], styles: [String]) -> [String: String] {
        let isWhole = !styles.isEmpty && !(scripts + styles).contains("")
        return [name + ".js": scripts, name + ".css": styles].mapValues { isWhole ? $0.joined(separator: "\n") : "" }
    }
}
