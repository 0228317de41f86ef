import BuildPlanning
import ContainerdRuntime
import FoundationEssentials
import Glibc
import LibCrypto
import RegistryClient
import SwarmCore

/// One of buildah's stores, which is one stack's layer cache. One build uses it at a time.
struct BuildahStore: Sendable {
    let folder: String
    /// The process in whose mount namespace the store's containers are mounted.
    var mountsOf: Int32?

    /// Exists while the store may hold the working containers of a build that was killed.
    private var busyFile: String { folder + "/busy" }
    private var temporary: String { folder + "/tmp" }
    /// Has a folder for each `RUN --mount=type=cache`.
    var cacheMounts: String { folder + "/mounts" }

    func command(_ arguments: [String]) -> Subprocess {
        let global = ["--root", folder + "/root", "--runroot", folder + "/run", "--cgroup-manager", "cgroupfs"]
        // With Go's default heap of 4 MB, a third of buildah's start is garbage collection.
        return Subprocess(
            arguments: ["buildah", "--storage-driver", "overlay"] + global + arguments,
            environment: ["TMPDIR": temporary, "HOME": folder, "GOGC": "500", "GOMEMLIMIT": "128MiB"],
            mountsOf: mountsOf)
    }

    func open() async throws {
        for path in [temporary, folder + "/results"] { try Files.makeFolder(path) }
        if Files.kind(busyFile) != nil {
            try await BlockingWork.run {
                Files.remove(folder + "/run")
                for name in Files.names(in: temporary) { Files.remove(temporary + "/" + name) }
            }
            try await command(["rm", "--all"]).output(
                orFail: "cannot clean the build cache; run `swarmctl builder prune`")
        }
        try Files.write([], to: busyFile)
    }

    func close() { Files.remove(busyFile) }

    /// When a build last began or ended.
    var lastUse: Timestamp { Timestamp(nanoseconds: Int64(Files.status(folder)?.st_mtim.tv_sec ?? 0) * 1_000_000_000) }

    /// Of the layers, as buildah has recorded them, and of the cache mounts. Blocks.
    var sizeBytes: Int64 {
        struct Layer: Decodable {
            var size: Int64?
            enum CodingKeys: String, CodingKey { case size = "diff-size" }
        }
        let index = Files.contents(folder + "/root/overlay-layers/layers.json")
        guard let layers = index.flatMap({ try? JSONDecoder().decode([Layer].self, from: Data($0)) }) else {
            return Files.size(of: folder).bytes
        }
        return layers.reduce(Files.size(of: temporary).bytes.saturatingAdd(Files.size(of: cacheMounts).bytes)) {
            $0.saturatingAdd($1.size ?? 0)
        }
    }

    var images: [String] { Files.names(in: imageFolder("")).filter { $0.count == 64 } }

    func has(_ id: String) -> Bool { id.count == 64 && Files.kind(imageFolder(id)) != nil }

    /// Skips those that others are built on.
    func remove(_ ids: [String]) async throws {
        for start in stride(from: 0, to: ids.count, by: 1000) {
            _ = try await command(["rmi", "--force"] + ids[start...].prefix(1000)).run { _ in }
        }
    }

    /// A base image's ID here.
    static func id(of image: BuildImageStore.Image) -> String {
        SHA256.digest(of: bareConfiguration(image.diffIDs)).hex
    }

    /// buildah gets only the layers of an image, so that its variables, user and volumes cannot affect a step.
    static func bareConfiguration(_ diffIDs: [String]) -> [UInt8] {
        let file: JSONValue = [
            "architecture": "", "os": "linux", "config": [:], "history": .array(diffIDs.map { _ in [:] }),
            "rootfs": ["type": "layers", "diff_ids": .array(diffIDs.map(JSONValue.string))],
        ]
        return Array(file.compact.utf8)
    }

    /// Copies an image from containerd unless it is here, and returns its ID here.
    func add(_ image: BuildImageStore.Image, from source: BuildImageStore, through layout: String) async throws
        -> String
    {
        let configuration = Self.bareConfiguration(image.diffIDs)
        let digest = SHA256.digest(of: configuration)
        guard !has(digest.hex) else { return digest.hex }
        try Files.makeFolder(layout)
        var layers = image.layers
        for index in layers.indices {
            // buildah detects the real compression, but accepts only Docker's media types in this manifest.
            let isPlain = MediaType.compression(ofLayer: layers[index].mediaType) == MediaType.Compression.none
            layers[index].mediaType = MediaType.dockerLayer + (isPlain ? "" : ".gzip")
            let path = layout + "/" + layers[index].digest.hex
            let file = try Files.create(path)
            defer { Glibc.close(file) }
            try await source.read(layers[index]) { piece in
                try await BlockingWork.run { () throws(SwarmError) in try Files.write(piece, to: file, path) }
            }
        }
        let manifest = ImageManifest(
            mediaType: MediaType.dockerManifest,
            config: .init(mediaType: MediaType.dockerConfiguration, digest: digest, size: Int64(configuration.count)),
            layers: layers)
        try Files.write(configuration, to: layout + "/" + digest.hex)
        try Files.write(try JSONEncoder().encode(manifest), to: layout + "/manifest.json")
        try Files.write("Directory Transport Version: 1.1\n".utf8, to: layout + "/version")
        try Files.write(#"{"default":[{"type":"insecureAcceptAnything"}]}"#.utf8, to: layout + "/policy.json")
        try await command(["pull", "--quiet", "--signature-policy", layout + "/policy.json", "dir:" + layout])
            .output(orFail: "buildah cannot read the base image")
        try await BlockingWork.run { Files.remove(layout) }
        return digest.hex
    }

    func configuration(of id: String) async throws -> ImageDocument {
        // Reading the file saves a process. The digest proves that it is the right one.
        let name = "=" + Data("sha256:\(id)".utf8).base64EncodedString()
        if let bytes = Files.contents(imageFolder(id) + "/" + name), SHA256.digest(of: bytes).hex == id {
            return try ImageDocument(bytes)
        }
        let text = try await command(["--log-level", "error", "inspect", "--type", "image", "-f", "{{.Config}}", id])
            .output(orFail: "cannot read the built image")
        return try ImageDocument(Array(text.utf8))
    }

    /// Returns an image's layers, and writes out only those that are not among `known`, which is by diff ID.
    func layers(
        of id: String, diffIDs: [String], known: [String: BlobDescriptor], through layout: String, compresses: Bool
    ) async throws -> [BuildImageStore.Layer] {
        let blobs = layout + "/blobs/sha256/"
        var written: [BlobDescriptor] = []
        if diffIDs.contains(where: { known[$0] == nil }) {
            try Files.makeFolder(blobs)
            // buildah skips a layer if a file has its name.
            for diffID in diffIDs where known[diffID] != nil { try Files.write([], to: blobs + diffID.hex) }
            try Files.write(#"{"default":[{"type":"insecureAcceptAnything"}]}"#.utf8, to: layout + "/policy.json")
            // buildah always writes gzip here. Level 0 only copies.
            let flags = [
                "--compression-format", "gzip", "--compression-level", compresses ? "4" : "0", "--digestfile",
                layout + "/digest",
            ]
            try await command(
                ["push", "--quiet", "--signature-policy", layout + "/policy.json"] + flags + [id, "oci:" + layout]
            ).output(orFail: "cannot export the built image")
            let digest = String(decoding: Files.contents(layout + "/digest") ?? [], as: UTF8.self)
            written = try JSONDecoder().decode(ImageManifest.self, from: Data(Files.contents(blobs + digest.hex) ?? []))
                .layers
            guard written.count == diffIDs.count else { throw SwarmError(.internal, "buildah exported other layers") }
        }
        return diffIDs.indices.map { index in
            if let layer = known[diffIDs[index]] { return BuildImageStore.Layer(layer, pieces: nil) }
            let (digest, size) = (written[index].digest, written[index].size)
            return BuildImageStore.Layer(
                BlobDescriptor(mediaType: MediaType.dockerLayer + ".gzip", digest: digest, size: size),
                pieces: Files.pieces(of: blobs + digest.hex))
        }
    }

    /// The reference in containerd of the last image that was built under this key.
    func result(_ key: String) -> String? {
        Files.contents(folder + "/results/" + key).map { String(decoding: $0, as: UTF8.self) }
    }

    func setResult(_ key: String, _ reference: String) throws(SwarmError) {
        try Files.write(reference.utf8, to: folder + "/results/" + key)
    }

    private func imageFolder(_ id: String) -> String { folder + "/root/overlay-images/" + id }
}

extension String {
    /// The digits of a digest. They are safe in a path, whatever the text was.
    var hex: String { String(drop { $0 != ":" }.filter(\.isHexDigit)) }
}
