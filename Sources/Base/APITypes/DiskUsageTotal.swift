package import SwarmCore

/// One line of `system df`.
package struct DiskUsageTotal: Sendable, Codable {
    package static let buildCache: String = "Build Cache"

    package var type: String
    package var count: Int
    package var active: Int
    package var bytes: Int64
    package var reclaimableBytes: Int64

    enum CodingKeys: String, CodingKey {
        case type = "Type", count = "Count", active = "Active", bytes = "Bytes", reclaimableBytes = "ReclaimableBytes"
    }

    /// Adds up the answer of `GET /system/df`.
    package static func all(in usage: JSONValue) -> [DiskUsageTotal] {
        func row(_ type: String, _ count: Int, _ active: Int, _ bytes: Int64, free: Int64) -> DiskUsageTotal {
            DiskUsageTotal(type: type, count: count, active: active, bytes: bytes, reclaimableBytes: free)
        }
        func size(_ value: JSONValue, _ key: String = "Size") -> Int64 { max(value[key]?.integer ?? 0, 0) }
        // A sparse file can have any size.
        func total(_ values: [JSONValue], _ key: String = "Size") -> Int64 {
            values.reduce(0) { $0.saturatingAdd(size($1, key)) }
        }
        let images = usage["Images"]?.elements ?? []
        let usedImages = images.filter { ($0["Containers"]?.integer ?? 0) > 0 }
        // Layers that images share count once.
        let layers = usage["LayersSize"]?.integer ?? 0
        let used = usedImages.reduce(0) { $0 + size($1) - size($1, "SharedSize") }
        let containers = usage["Containers"]?.elements ?? []
        let live = containers.filter { ["running", "paused", "restarting"].contains($0["State"]?.text ?? "") }
        let volumes = usage["Volumes"]?.elements ?? []
        let usedVolumes = volumes.filter { ($0["UsageData"]?["RefCount"]?.integer ?? 0) > 0 }
        func volumeBytes(_ volumes: [JSONValue]) -> Int64 {
            total(volumes.map { $0["UsageData"] ?? .null })
        }
        func written(_ containers: [JSONValue]) -> Int64 { total(containers, "SizeRw") }
        let caches = usage["BuildCache"]?.elements ?? []
        let idleCaches = caches.filter { $0["InUse"]?.isTrue != true }
        return [
            row("Images", images.count, usedImages.count, layers, free: layers - used),
            row(
                "Containers", containers.count, live.count, written(containers),
                free: written(containers) - written(live)),
            row(
                "Local Volumes", volumes.count, usedVolumes.count, volumeBytes(volumes),
                free: volumeBytes(volumes) - volumeBytes(usedVolumes)),
            row(
                buildCache, caches.count, caches.count - idleCaches.count, total(caches),
                free: total(idleCaches)),
        ]
    }
}
