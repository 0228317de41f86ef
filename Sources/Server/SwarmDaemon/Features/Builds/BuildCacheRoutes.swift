import BuildKitAPI
import BuildPlanning
import DockerAPI
import EngineHTTP
import ImageBuilding
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel

/// Prunes the build caches, and adds them to `system df`.
enum BuildCacheRoutes {
    static func add(to router: inout Router, _ builder: Builder, _ api: NodeAPI) {
        router.on(.POST, "/build/prune", access: .operator) { request in
            let freed = try await prune(request.query, builder, now: api.now())
                .reduce(Int64(0)) { $0.saturatingAdd($1.bytes) }
            return .json(.ok, "{\"CachesDeleted\":null,\"SpaceReclaimed\":\(freed)}")
        }
        router.wrap(where: { $0.pattern == "/system/df" }) { handler in
            { request in
                let response = try await handler(request)
                guard case .bytes(let body) = response.body,
                    var answer = try? JSONValue(parsing: Array(body.readableBytesView)), answer["BuildCache"] != nil
                else { return response }
                answer["BuildCache"] = .array(await caches(of: builder, for: request.principal).map(entry))
                return Response(
                    response.status, headers: response.headers, body: Response.json(.ok, answer.compact).body)
            }
        }
    }

    /// The caches are other stacks' too.
    static func caches(of builder: Builder, for principal: Principal) async -> [BuildCache] {
        principal.stacks == nil ? await builder.usage() : []
    }

    /// Returns the caches that are gone. A cache goes as a whole, so `until` means its last use. It has no labels.
    static func prune(_ query: ClassicQuery, _ builder: Builder, now: Timestamp) async throws -> [BuildCache] {
        func value(_ name: String) -> String { query.first { $0.name == name }?.value ?? "" }
        var filters = try Request.filters(value("filters"), known: AgeAndLabels.known.union(["unused-for"]))
        filters["until", default: []] += filters["unused-for"] ?? []
        let chosen = try AgeAndLabels(filters, now: now)
        func size(_ name: String) throws(SwarmError) -> Int64 {
            guard let bytes = value(name).isEmpty ? 0 : Int64(value(name)), bytes >= 0 else {
                throw SwarmError(.invalidArgument, "cannot prune the build cache: \(name) must be a number of bytes")
            }
            return bytes
        }
        guard try size("min-free-space") == 0 else {
            throw SwarmError(
                .invalidArgument, "cannot prune the build cache: min-free-space is not supported. Use keep-storage")
        }
        let kept = try max(size("keep-storage"), size("reserved-space"), size("max-used-space"))
        let surplus = BuildCache.surplus(of: await builder.usage(), above: kept) {
            chosen.match(nil, createdAt: $0.lastUse)
        }
        return await builder.remove(surplus)
    }

    private static func entry(_ cache: BuildCache) -> JSONValue {
        let time: JSONValue = .string(cache.lastUse.description)
        return [
            "ID": .string(cache.name), "Type": "regular", "Description": .string(BuildCache.summary),
            "InUse": .bool(cache.isInUse), "Shared": false, "Size": .integer(cache.bytes), "CreatedAt": time,
            "LastUsedAt": time, "UsageCount": 1,
        ]
    }
}
