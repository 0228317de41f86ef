import SwarmModel

/// The programs that starting a container depends on, as they are on the disk now. Reading them runs nothing.
struct RuntimePrograms: Sendable, Equatable {
    /// Each different one that is installed.
    private var containerds: [ProgramFile] = []
    private let shim: ProgramFile?
    private let runc: ProgramFile?
    let crun: ProgramFile?

    init(_ configuration: RuntimeConfiguration) {
        let directories: [String] = configuration.programDirectories
        func find(_ name: String) -> ProgramFile? { directories.lazy.compactMap { ProgramFile("\($0)/\(name)") }.first }
        for file in directories.compactMap({ ProgramFile($0 + "/containerd") }) where !containerds.contains(file) {
            containerds.append(file)
        }
        (shim, runc) = (find("containerd-shim-runc-v2"), find(NodeRuntimes.runc))
        crun = (try? configuration.runtimes.runtime(named: NodeRuntimes.crun)).flatMap {
            ProgramFile(finding: $0.target)
        }
    }

    var isComplete: Bool { !containerds.isEmpty && shim != nil && runc != nil }

    /// The installed one that is this very file.
    func containerd(sameAs file: ProgramFile?) -> ProgramFile? { containerds.first { file == nil || $0 == file } }

    /// The newest, because containerd starts the first shim on its path, and cannot start a newer one than its own.
    func containerd() async -> ProgramFile? {
        guard containerds.count > 1 else { return containerds.first }
        var newest: (file: ProgramFile, version: ProgramVersion)?
        for file in containerds {
            guard let version = try? await file.version(), newest.map({ $0.version < version }) ?? true else {
                continue
            }
            newest = (file, version)
        }
        return newest?.file ?? containerds.first
    }
}
