import SwarmCore
import Testing

#if canImport(FoundationEssentials)
    import FoundationEssentials
#endif

/// The house style as tests: what a reader may rely on in every file.
@Suite struct TidyTests {
    struct SourceFile {
        var path: String
        var lines: [Substring]
        var module: String
    }

    static let root: String = {
        let parts = #filePath.split(separator: "/", omittingEmptySubsequences: false)
        return parts.dropLast(3).joined(separator: "/")
    }()

    private static let sources = read("Sources")

    static func files(under folder: String) -> [SourceFile] { folder == "Sources" ? sources : read(folder) }

    private static func read(_ folder: String) -> [SourceFile] {
        let top = root + "/" + folder
        guard let names = try? FileManager.default.subpathsOfDirectory(atPath: top) else { return [] }
        return names.filter { $0.hasSuffix(".swift") && !$0.contains("Generated") }.sorted().compactMap { name in
            guard let data = FileManager.default.contents(atPath: top + "/" + name) else { return nil }
            let lines = String(decoding: data, as: UTF8.self).split(separator: "\n", omittingEmptySubsequences: false)
            let module = name.split(separator: "/").dropFirst().first { tiers[String($0)] != nil }
            return SourceFile(path: folder + "/" + name, lines: lines, module: String(module ?? ""))
        }
    }

    /// The tier of each module, from its row in the manifest.
    static let tiers: [String: String] = Manifest.rows.mapValues(\.tier)

    @Test func `the manifest gives every module a tier`() {
        #expect(Set(Self.files(under: "Sources").map(\.module)).subtracting(Self.tiers.keys) == [])
        #expect(Self.tiers["SwarmCore"] == "pure")
    }

    /// The compiler finds every module that has been built, so only this makes the manifest's rules hold for the code.
    @Test func `a module imports only what its row allows`() {
        for file in Self.files(under: "Sources") {
            let allowed = Manifest.imports(of: file.module)
            for line in file.lines where line.containsBytes(of: "import ") {
                guard let name = line.wholeMatch(of: /\s*(?:@?\w+ )*import (\w+).*/).map({ String($0.1) }) else { continue }
                #expect(Self.tiers[name] == nil || allowed.contains(name), "\(file.path) imports \(name)")
            }
        }
    }

    @Test func `there are sources to check`() { #expect(Self.files(under: "Sources").count > 50) }

    @Test func `no file is longer than 500 lines`() {
        let long = (Self.files(under: "Sources") + Self.files(under: "Tests")).filter { $0.lines.count > 501 }
        #expect(long.map { "\($0.path): \($0.lines.count)" } == [])
    }

    @Test func `no line is longer than 120 columns`() {
        for file in Self.files(under: "Sources") {
            for (index, line) in file.lines.enumerated() where line.count > 120 {
                Issue.record("\(file.path):\(index + 1) has \(line.count) columns")
            }
        }
    }

    @Test func `pure modules reach for no clock, thread, randomness or I/O`() {
        let banned = [
            "import NIO", " async ", "await ", " Task {", "Task.detached", ".random(in: ",
            ".shuffled()", ".randomElement()", "Logger", "Mutex", "fatalError(", "ContinuousClock", "Glibc",
            " Date()", "Date.now", "UUID()", "FileManager", ".processInfo", "TimeZone.current", "Locale.current",
            "Data(contentsOf", "String(contentsOf", "yaml_parser_set_input_file", "archive_read_open_f",
            "archive_write_open_f", "archive_read_disk", "archive_write_disk",
        ]
        for file in Self.files(under: "Sources") where Self.tiers[file.module] == "pure" {
            // Ports are protocols of the outside world: their methods are asynchronous by nature.
            let isPort = file.module == "Ports" || ["/ControlPlane.swift", "/ImagePeers.swift"].contains(where: file.path.hasSuffix)
            let banned = banned.filter { !isPort || ![" async ", "await "].contains($0) }
            for (index, line) in file.lines.enumerated() where !line.containsBytes(of: "//") {
                #expect(!line.hasSuffix("import Foundation"), "\(file.path) may import only FoundationEssentials")
                for word in banned where line.containsBytes(of: word) && !line.containsBytes(of: "using:") {
                    Issue.record("\(file.path):\(index + 1) contains '\(word)'")
                }
            }
        }
    }

    @Test func `nothing forces, nothing is left to do`() {
        let banned = ["try!", " as! ", "fatalError(", "TODO", "FIXME"]
        for file in Self.files(under: "Sources") {
            for (index, line) in file.lines.enumerated() {
                for word in banned where line.containsBytes(of: word) {
                    Issue.record("\(file.path):\(index + 1) contains '\(word)'")
                }
            }
        }
    }

    /// Text from other programs is classified where it enters, as in ContainerdErrors.swift and EngineRefusal.swift.
    @Test func `no code tests the text of an error`() throws {
        let test = try Regex(
            #"(\b(error|failure|refusal)\??\.(message|description|cause)|([sS]tatus|finding)\??\.message"#
                + #"|\.(err|error|errorCause|reasonText))\??(\.lowercased\(\))?"#
                + #"(\.(contains|hasPrefix|hasSuffix|starts|firstRange)\(| [!=]= ")"#
        ).wordBoundaryKind(.simple)
        for file in Self.files(under: "Sources") {
            // Matching the expression against every line is slow.
            for (index, line) in file.lines.enumerated()
            where [".message", ".description", ".cause", ".err", ".reasonText"].contains(where: { line.containsBytes(of: $0) })
                && line.contains(test) {
                Issue.record("\(file.path):\(index + 1) tests an error's text: use its code or reason")
            }
        }
    }

    /// This also finds a text that was put into a variable first. `StatusText` reads those of earlier releases.
    @Test func `planners, explanations and waits search no text for a phrase`() throws {
        let search = try Regex(#"\.(contains|hasPrefix|hasSuffix)\("[^"]*[a-z]:? [^"]*"\)"#)
        let folders = [
            "/Orchestration/", "/Scheduling/", "/Store/", "/SwarmNode/", "/Diagnostics/Explaining/", "/Verdicts/",
            "/DaemonLog/", "/Deployment/", "/Waiting/", "/Service/", "/Stack/", "/Verbs/Node/", "/Verbs/Volume/",
        ]
        for file in Self.files(under: "Sources") where folders.contains(where: { file.path.contains($0) }) {
            for (index, line) in file.lines.enumerated() where line.containsBytes(of: "(\"") && line.contains(search) {
                Issue.record("\(file.path):\(index + 1) searches a text for a phrase: use a StatusReason")
            }
        }
    }

    @Test func `no module has a type of its own name`() {
        for file in Self.files(under: "Sources") {
            for line in file.lines {
                for keyword in ["struct", "enum", "class", "actor", "protocol"]
                where line.containsBytes(of: "\(keyword) \(file.module) ") || line.containsBytes(of: "\(keyword) \(file.module):") {
                    Issue.record("\(file.path) declares \(keyword) \(file.module)")
                }
            }
        }
    }
}
