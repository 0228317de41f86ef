import HostSystem

/// CodeMirror 5 for the page's editor, from Debian's package `libjs-codemirror`.
package enum EditorLibrary {
    private static let parts: [String: [String]] = [
        "codemirror.js": [
            "lib/codemirror.js", "mode/yaml/yaml.js", "addon/hint/show-hint.js", "addon/display/placeholder.js",
        ],
        "codemirror.css": ["lib/codemirror.css"],
    ]

    /// One script and one style sheet, by name. Both are empty if a part is missing, so that no request fails.
    package static func files(in folder: String = "/usr/share/javascript/codemirror") -> [String: String] {
        let texts: [String: [String]] = parts.mapValues { paths in paths.map { SystemFile.text(folder + "/" + $0) } }
        let isWhole: Bool = !texts.values.joined().contains("")
        return texts.mapValues { isWhole ? $0.joined(separator: "\n") : "" }
    }
}
