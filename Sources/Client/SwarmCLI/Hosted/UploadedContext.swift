import Archives
import BuildPlanning
import Compose
import SwarmCore

/// A build context among uploaded files.
struct UploadedContext {
    let rules: IgnoreRules
    private let files: [String: [UInt8]]
    private let upload: UploadedFiles
    private let dockerfilePath: String?

    init(_ folder: String, _ options: BuildOptions, in upload: UploadedFiles) throws {
        func path(_ name: String) -> String { name.hasPrefix("/") ? name : folder + "/" + name }
        let usesBuilder: Bool = options.builderImage != nil
        let ignored: [UInt8]? = IgnoreRules.fileNames(dockerfile: options.dockerfile, usesBuilderImage: usesBuilder)
            .compactMap { try? upload.read(path($0), atMost: StackLimits.fileBytesMax) }.first
        rules = IgnoreRules(try UserText.decode(ignored ?? [], name: ".dockerignore", keepingLineEnds: false))
        (files, self.upload) = (try upload.folder(folder), upload)
        dockerfilePath = usesBuilder ? nil : path(options.dockerfile)
    }

    func dockerfile() throws -> String? {
        try dockerfilePath.map {
            try UserText.decode(upload.read($0, atMost: StackLimits.fileBytesMax), name: $0, keepingLineEnds: true)
        }
    }

    func archive(without omitted: Set<String> = []) throws -> [UInt8] {
        var (bytes, folders): ([UInt8], Set<String>) = ([], [])
        for (name, content) in files.sorted(by: { $0.key < $1.key })
        where !rules.excludes(name) && !omitted.contains(name) {
            guard content.count <= StackLimits.fileBytesMax else {
                throw CommandFailure(
                    "the file \(name) is too large: at most \(StackLimits.fileBytesMax) bytes are sent. Use swarmctl"
                )
            }
            for slash in name.indices where name[slash] == "/" && folders.insert(String(name[..<slash])).inserted {
                bytes += try TarEncoder.header(TarEntry(name: String(name[..<slash]), kind: .folder, mode: 0o755))
            }
            bytes += try TarEncoder.file(name, mode: UploadedFiles.mode(of: content), content: content)
        }
        return bytes + TarEncoder.end
    }
}
