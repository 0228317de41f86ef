import ContainerdRuntime
import HostSystem

/// Says what takes one of the node's disks, in bytes or in inodes, whichever are short.
struct DiskSurvey: Sendable {
    /// For each kind of data.
    private static let measuringTime: Duration = .seconds(5)
    private static let maximumNamed: Int = 3

    /// By kind, without the name of any object.
    let summary: String
    /// A sentence to append, with the largest volumes and containers, or nothing.
    let largest: String

    init(
        _ space: FreeSpace, data: String, images: String, layers: [String: TreeSize?],
        names containers: [String: String]
    ) async {
        let countsBytes: Bool = space.free.bytes < space.recoveryMark.bytes
        @Sendable func amount(_ size: TreeSize) -> Int64 { countsBytes ? size.bytes : size.inodes }
        func text(_ amount: Int64) -> String { countsBytes ? FreeSpace.text(amount) : "\(amount) inodes" }
        func measure(_ paths: [String]) async -> [Int64?] {
            let deadline: ContinuousClock.Instant = .now + Self.measuringTime
            let sizes: [Int64?]? = try? await BlockingWork.run {
                paths.map { path in
                    guard FreeSpace(at: path)?.device == space.device, !SystemFile.names(in: path).isEmpty else {
                        return 0
                    }
                    return TreeSize.of(path, timeout: deadline - .now).map(amount)
                }
            }
            return sizes ?? [nil]
        }
        func sum(_ parts: [Int64?]) -> Int64? { parts.contains(nil) ? nil : parts.compactMap(\.self).reduce(0, +) }
        func list(_ parts: [(String, Int64?)]) -> [String] {
            parts.filter { $0.1 ?? .max > amount(space.used) / 100 }.sorted { $0.1 ?? -1 > $1.1 ?? -1 }
                .map { "\($0) \($1.map(text) ?? "not measured")" }
        }

        let names: [String] = SystemFile.names(in: data + "/volumes")
        let volumes: [Int64?] = await measure(names.map { data + "/volumes/" + $0 })
        let written: [(String, Int64?)] =
            FreeSpace(at: images)?.device == space.device
            ? layers.map { ("container " + containers[$0, default: $0], $1.map(amount)) } : []
        let logs: [Int64?] = await measure(containers.keys.map { data + "/containers/" + $0 })
        let layerTotal: Int64? = sum(written.map(\.1))
        var kinds: [(String, Int64?)] = [
            ("volumes", sum(volumes)), ("containers' files", layerTotal),
            ("images", sum(await measure([images]) + [layerTotal.map { -$0 }])),
            ("builds", sum(await measure([data + "/builds"]))),
            ("logs", sum(await measure([data + "/task-logs", data + "/log-buffers"]) + logs)),
        ]
        kinds.append(("other files", sum(kinds.map(\.1)).map { amount(space.used) - $0 }))
        summary = "\(text(amount(space.free))) of the disk are free; used by " + list(kinds).joined(separator: ", ")
        let owned = zip(names, volumes).map { ($0.hasPrefix(".") ? "copies of volumes" : "volume " + $0, $1) }
        let logged = zip(containers.values, logs).map { ("the log of " + $0, $1) }
        let named: [String] = list((owned + written + logged).filter { $0.1 != nil })
        largest = named.isEmpty ? "" : ". The largest: " + named.prefix(Self.maximumNamed).joined(separator: ", ")
    }
}
