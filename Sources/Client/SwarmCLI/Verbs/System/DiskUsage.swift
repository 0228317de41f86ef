import APITypes
import SwarmClient
package import SwarmCore

/// `swarmctl system …`.
extension SystemVerbs {
    static let command = Command(
        "system", "Show disk usage and expiry dates, and free disk space",
        children: [diskUsage, events, ExpiriesVerb.command, info, prune, DialStdio.command, HostedOperation.command])

    static let diskUsage = Command(
        "df", "Show the node's disk usage",
        flags: [
            Flag("format", ListFlags.format.kind, ListFlags.format.usage),
            Flag("verbose", short: "v", .bool, "Show detailed information on space usage"),
        ]
    ) { invocation in
        guard !invocation.isOn("verbose") else {
            guard invocation.flag("format") ?? "" == "" else {
                throw CommandFailure("the verbose and the format options conflict")
            }
            let usage: DetailedUsage = try await invocation.client.get("/system/df")
            let now = Timestamp(nanoseconds: WallClock.nanoseconds)
            return invocation.console.write(try usage.text(now: now))
        }
        let usage = try await invocation.client.json("/system/df")
        invocation.console.write(try DiskUsage.listing(usage).render(format: invocation.flag("format")))
    }

    static let prune = Command(
        "prune", "Remove unused data",
        flags: [
            Flag("all", short: "a", .bool, "Remove all unused images not just dangling ones"),
            Flag("filter", .filter, "Provide filter values (e.g. \"label=<key>=<value>\")"),
            Flag("force", short: "f", .bool, "Do not prompt for confirmation"),
            Flag("volumes", .bool, "Prune anonymous volumes"),
        ]
    ) { invocation in
        let (all, volumes) = (invocation.isOn("all"), invocation.isOn("volumes"))
        var lost = ["all stopped containers", "all networks not used by at least one container"]
        if volumes { lost.append("all anonymous volumes not used by at least one container") }
        lost.append(
            all ? "all images without at least one container associated to them" : "all dangling images")
        let warning =
            "WARNING! This will remove:\n" + lost.map { "  - \($0)\n" }.joined()
            + "\nAre you sure you want to continue?"
        guard invocation.isOn("force") || Confirmation.ask(warning, invocation.console) else {
            throw CommandFailure("system prune has been cancelled")
        }
        var freed = try await Pruning.containers.run(invocation)
        freed = try await freed.saturatingAdd(Pruning.networks.run(invocation))
        if volumes { freed = try await freed.saturatingAdd(Pruning.volumes.run(invocation)) }
        freed = try await freed.saturatingAdd(Pruning.images(all: all).run(invocation))
        invocation.console.print("Total reclaimed space: \(Size.humanLong(freed))")
    }
}

/// One kind of thing that is removed when nothing uses it.
struct Pruning: Sendable {
    var path: String
    /// The member of the answer that has what was removed.
    var member: String
    var title: String
    var filters: [(key: String, value: String)] = []

    static let containers = Pruning(
        path: "/containers/prune", member: "ContainersDeleted", title: "Deleted Containers:")
    static let networks = Pruning(path: "/networks/prune", member: "NetworksDeleted", title: "Deleted Networks:")
    static let volumes = Pruning(path: "/volumes/prune", member: "VolumesDeleted", title: "Deleted Volumes:")
    static func images(all: Bool) -> Pruning {
        Pruning(
            path: "/images/prune", member: "ImagesDeleted", title: "Deleted Images:",
            filters: [(key: "dangling", value: all ? "false" : "true")])
    }

    /// Removes, and says what is gone.
    /// - Returns: the bytes that this freed.
    func run(_ invocation: Invocation) async throws -> Int64 {
        var query = Query()
        query.append(filters: invocation.filters + filters)
        let answer = try JSONValue(parsing: try await invocation.client.bytes(.post, path, query))
        let removed = answer[member]?.elements ?? []
        if !removed.isEmpty {
            invocation.console.print(title)
            for item in removed {
                // Images say what of them is gone: a name, or all.
                let line = item.text ?? item.members.map { "\($0.key.lowercased()): \($0.value.text ?? "")" }.joined()
                invocation.console.print(line)
            }
            invocation.console.print("")
        }
        return answer["SpaceReclaimed"]?.integer ?? 0
    }

    /// `container prune`, `image prune`.
    func command(_ summary: String, warning: String, _ noun: String, flags: [Flag] = []) -> Command {
        Command(
            "prune", summary,
            flags: flags + [
                Flag("filter", .filter, "Provide filter values (e.g. \"until=<timestamp>\")"),
                Flag("force", short: "f", .bool, "Do not prompt for confirmation"),
            ]
        ) { invocation in
            let question = "WARNING! \(warning)\nAre you sure you want to continue?"
            guard invocation.isOn("force") || Confirmation.ask(question, invocation.console) else {
                throw CommandFailure("\(noun) prune has been cancelled")
            }
            let what = path == "/images/prune" ? Pruning.images(all: invocation.isOn("all")) : self
            let freed = try await what.run(invocation)
            invocation.console.print("Total reclaimed space: \(Size.humanLong(freed))")
        }
    }
}

/// What `system df` shows of each kind of thing.
package enum DiskUsage {
    package static func listing(_ usage: JSONValue) -> Listing {
        var listing = Listing(
            columns: [
                Column("Type", "TYPE"), Column("TotalCount", "TOTAL"), Column("Active", "ACTIVE"),
                Column("Size", "SIZE"), Column("Reclaimable", "RECLAIMABLE"),
            ], shown: ["Type", "TotalCount", "Active", "Size", "Reclaimable"])
        listing.rows = DiskUsageTotal.all(in: usage).map {
            row(
                $0.type, $0.count, $0.active, $0.bytes, free: $0.reclaimableBytes,
                showsShare: $0.type != DiskUsageTotal.buildCache)
        }
        return listing
    }

    private static func row(
        _ type: String, _ total: Int, _ active: Int, _ bytes: Int64, free: Int64, showsShare: Bool
    ) -> [String: JSONValue] {
        let share = bytes > 0 && showsShare ? " (\(Int128(free) * 100 / Int128(bytes))%)" : ""
        return [
            "Type": .string(type), "TotalCount": .string(String(total)), "Active": .string(String(active)),
            "Size": .string(Size.humanLong(bytes)), "Reclaimable": .string(Size.humanLong(free) + share),
        ]
    }
}

/// What `system df --verbose` shows of each thing.
private struct DetailedUsage: Decodable {
    struct Volume: Decodable {
        struct Usage: Decodable {
            var RefCount: Int64?
            var Size: Int64?
        }
        var Name: String
        var UsageData: Usage?
    }
    struct Cache: Decodable {
        var Size: Int64
    }
    var BuildCache: [Cache]?
    var Images: [ImageSummary]?
    var Containers: [ContainerSummary]?
    var Volumes: [Volume]?

    func text(now: Timestamp) throws -> String {
        let images = ImageListing.listing(Images ?? [], matching: nil, digests: false, truncates: true, now: now)
        // Their images are counted above.
        let written = (Containers ?? []).map { container in
            var container = container
            container.wholeSizeBytes = nil
            return container
        }
        let containers = ContainerListing.listing(written, truncates: true, now: now)
        var volumes = Listing(
            columns: [Column("Name", "VOLUME NAME"), Column("Links", "LINKS"), Column("Size", "SIZE")],
            shown: ["Name", "Links", "Size"])
        volumes.rows = (Volumes ?? []).map { volume in
            [
                "Name": .string(volume.Name), "Links": .string(String(volume.UsageData?.RefCount ?? 0)),
                "Size": .string(Size.human(volume.UsageData?.Size ?? 0)),
            ]
        }
        func table(_ names: [String]) -> String {
            "table " + names.map { "{{.\($0)}}" }.joined(separator: "\t")
        }
        let parts = [
            "Images space usage:\n",
            try images.render(
                format: table([
                    "Repository", "Tag", "ID", "CreatedSince", "Size", "SharedSize", "UniqueSize", "Containers",
                ])),
            "Containers space usage:\n",
            try containers.render(
                format: table([
                    "ID", "Image", "Command", "LocalVolumes", "Size", "RunningFor", "Status", "Names",
                ])),
            "Local Volumes space usage:\n", try volumes.render(format: nil),
            "Build cache usage: \(Size.human((BuildCache ?? []).reduce(Int64(0)) { $0.saturatingAdd($1.Size) }))\n",
            "CACHE ID   CACHE TYPE   SIZE      CREATED   LAST USED   USAGE     SHARED\n",
        ]
        return parts.joined(separator: "\n")
    }
}
