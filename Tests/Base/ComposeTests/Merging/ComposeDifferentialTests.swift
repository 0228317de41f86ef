import Foundation
import Testing

@testable import Compose

/// `stack config` and `docker compose config` agree on generated projects.
///
/// The two print one project in different words, so Compose also reads our output, and its two answers are compared.
@Suite struct ComposeDifferentialTests {
    /// conda-forge's, which `Scripts/test --all` installs.
    private static let program: String? = ProcessInfo.processInfo.environment["NEWEST_COMPOSE"]
    /// `COMPOSE_SEEDS=42` replays a failure, and `COMPOSE_SEEDS=1-1000` searches further.
    private static let seeds: ClosedRange<UInt64> = {
        let ends = (ProcessInfo.processInfo.environment["COMPOSE_SEEDS"] ?? "").split(separator: "-")
            .compactMap { UInt64($0) }
        return (ends.min() ?? 1)...(ends.max() ?? 30)
    }()

    @Test(.enabled(if: program != nil, "NEWEST_COMPOSE names no program: Scripts/test --all installs one"))
    func `generated projects are merged as Compose merges them`() throws {
        var compared = 0
        for seed in Self.seeds where try compare(seed) { compared += 1 }
        print("generated projects: \(compared) of \(Self.seeds.count) compared with Compose")
        #expect(compared * 10 >= Self.seeds.count * 9)
    }

    /// - Returns: false if Compose refuses the project.
    private func compare(_ seed: UInt64) throws -> Bool {
        let project = GeneratedProject(seed: seed)
        let folder = FileManager.default.temporaryDirectory.appending(path: "compose-\(UUID())/shop")
        defer { try? FileManager.default.removeItem(at: folder.deletingLastPathComponent()) }
        for (path, text) in project.files {
            let file = folder.appending(path: path)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        let flags: [String] =
            project.stackFiles.flatMap { ["-f", $0] } + project.envFiles.flatMap { ["--env-file", $0] }
            + project.profiles.flatMap { ["--profile", $0] }
        let theirs = try config(flags, in: folder, project.environment)
        guard let expected = theirs.lines else {
            print("seed \(seed): Compose refuses the project: \(theirs.complaint.suffix(200))")
            return false
        }
        var options = StackOptions(workingDirectory: folder.path, environment: project.environment)
        options.envFiles = project.envFiles
        options.profiles = project.profiles.isEmpty ? nil : Set(project.profiles)
        try Data(printed(project.stackFiles, options).utf8).write(to: folder.appending(path: "ours.yml"))
        let ours = try config(["-f", "ours.yml", "--profile", "*"], in: folder, [:])
        let found: Set<String> = ours.lines ?? [ours.complaint]
        guard found != expected else { return true }
        let lines: [String] =
            expected.subtracting(found).map { $0 + " (Compose)" } + found.subtracting(expected).map { $0 + " (ours)" }
        let texts = project.files.sorted { $0.key < $1.key }.map { "--- \($0.key)\n\($0.value)" }
        let details: [String] = Self.seeds.count == 1 ? ["\(flags) \(project.environment)"] + texts : []
        Issue.record("seed \(seed):\n\((lines.sorted() + details).joined(separator: "\n"))")
        return true
    }

    /// Without the files of variables and with each `$` escaped, so that Compose adds nothing.
    private func printed(_ names: [String], _ options: StackOptions) throws -> String {
        var project = try StackLoader.load(names, options, from: FilesOnDisk())
        for service in project.document["services"]?.entries ?? [] {
            for key in ["env_file", "label_file"] { project.document["services"]?[service.key]?[key] = nil }
        }
        return project.rendered.replacing("$", with: "$$")
    }

    private func config(
        _ flags: [String], in folder: URL, _ environment: [String: String]
    ) throws -> (lines: Set<String>?, complaint: String) {
        let (output, complaint) = try DockerClient.run(
            Self.program ?? "", flags + ["config", "--format", "json"], in: folder.path,
            environment: environment.merging(["HOME": folder.path]) { $1 })
        guard let output, let document = try YAMLReader.read(Array(output.utf8), file: "").document else {
            return (nil, complaint)
        }
        return (Set(Self.lines(document, "")), complaint)
    }

    /// One line for each scalar. An empty mapping says nothing, and Compose may repeat a host.
    private static func lines(_ value: Value, _ path: String) -> [String] {
        if let entries = value.entries {
            return entries.filter { $0.key != "label_file" }.flatMap { lines($0.value, "\(path).\($0.key)") }
        }
        guard let items = value.list else { return ["\(path) = \(value.text?.debugDescription ?? "null")"] }
        return items.enumerated().flatMap { lines($1, path.hasSuffix("extra_hosts") ? path : "\(path).\($0)") }
    }
}
