import FoundationEssentials
import HostSystem
import ImageBuilding

extension DaemonConfiguration {
    func buildSettings(architecture: String, disk: DiskBudget) -> Builder.Settings {
        let base = dataDirectory.hasPrefix("/") ? "" : FileManager.default.currentDirectoryPath + "/"
        return Builder.Settings(
            directory: base + dataDirectory + "/builds", controlGroup: cgroupParent, architecture: architecture,
            cacheBytes: Int64(buildCacheMebibytes) << 20, environment: ProcessInfo.processInfo.environment, disk: disk)
    }
}
