import FoundationEssentials
import Testing

/// `Compose/images.txt` has the tag of each outside image that the project names.
@Suite struct ImageTagTests {
    private static let nameBytes: Set<UInt8> = Set("abcdefghijklmnopqrstuvwxyz0123456789-_./:".utf8)

    private static func text(_ path: String) -> String {
        String(decoding: FileManager.default.contents(atPath: TidyTests.root + "/" + path) ?? Data(), as: UTF8.self)
    }

    private static func paths(under folder: String) -> [String] {
        let names: [String]? = try? FileManager.default.subpathsOfDirectory(atPath: TidyTests.root + "/" + folder)
        return (names ?? []).map { folder + "/" + $0 }
    }

    /// The words of the form NAME:TAG, also as a variable's default.
    private static func images(in line: Substring) -> [String] {
        guard line.utf8.contains(UInt8(ascii: ":")) else { return [] }
        let words: [Substring.UTF8View] = line.utf8.split { (byte: UInt8) -> Bool in !nameBytes.contains(byte) }
        return words.compactMap { word -> String? in
            let text: Substring = Substring(word).drop { $0 == ":" || $0 == "-" }
            return text.split(separator: ":").count == 2 ? String(text.hasSuffix(".") ? text.dropLast() : text) : nil
        }
    }

    private static func name(_ image: String) -> Substring { image.prefix { $0 != ":" } }

    private let listed: Set<String> = Set(
        Self.text("Compose/images.txt").split(separator: "\n").filter { !$0.hasPrefix("#") }
            .map { String($0.prefix { $0 != " " }) })

    @Test func `files, defaults and pages name only the listed tags, and all of them`() {
        let names: Set<Substring> = Set(listed.map(Self.name))
        let sources: [String] = Self.paths(under: "Sources").filter {
            $0.hasSuffix(".md") || $0.hasSuffix(".swift") && !$0.contains("/Simulation/") && !$0.contains("Generated")
        }
        var used: Set<String> = []
        for path in Self.paths(under: "Compose") + sources + ["README.md"] where path != "Compose/images.txt" {
            for line in Self.text(path).split(separator: "\n") where !line.drop(while: { $0 == " " }).hasPrefix("//") {
                for image in Self.images(in: line) where names.contains(Self.name(image)) {
                    // A host with its port, such as redis:6379.
                    if let port = Int(image.dropFirst(Self.name(image).count + 1)), port >= 80 { continue }
                    used.insert(image)
                    #expect(listed.contains(image), "\(path) names \(image), which Compose/images.txt does not list")
                }
            }
        }
        #expect(listed.subtracting(used) == [])
    }

    @Test func `every image of the templates is listed`() {
        for path in Self.paths(under: "Compose") {
            for line in Self.text(path).split(separator: "\n") {
                guard line.hasPrefix("FROM ") || line.drop(while: { $0 == " " }).hasPrefix("image: ") else { continue }
                for image in Self.images(in: line) where !image.contains("/example/") {
                    #expect(listed.contains(image), "add \(image) of \(path) to Compose/images.txt")
                }
            }
        }
    }
}
