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
        router.on(.POST, "/build/prune", access: .operator) { try await prune($0, builder, now: api.now()) }
        router.wrap(where: { $0.pattern == "/system/df" }) { handler in
            { request in
                let response = try await handler(request)
                // The caches are other stacks' too.
                guard request.principal.stacks == nil, case .bytes(let body) = response.body,
                    var answer = try? JSONValue(parsing: Array(body.readableBytesView)), answer["BuildCache"] != nil
                else { return response }
                answer["BuildCache"] = .array(await builder.usage().map(entry))
                return Response(
                    response.status, headers: response.headers, body: Response.json(.ok, answer.compact).body)
            }
        }
    }

    /// A cache goes as a whole, so `until` means its last use. It has no labels.
    private static func prune(_ request: Request, _ builder: Builder, now: Timestamp) async throws -> Response {
        var filters = try request.filters(AgeAndLabels.known.union(["unused-for"]))
        filters["until", default: []] += filters["unused-for"] ?? []
        let chosen = try AgeAndLabels(filters, now: now)
        func size(_ name: String) throws(SwarmError) -> Int64 {
            guard let text = request.value(name), !text.isEmpty else { return 0 }
            guard let bytes = Int64(text), bytes >= 0 else {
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
        let freed = await builder.remove(surplus).reduce(Int64(0)) { $0.saturatingAdd($1.bytes) }
        return .json(.ok, "{\"CachesDeleted\":null,\"SpaceReclaimed\":\(freed)}")
    }

    private static func entry(_ cache: BuildCache) -> JSONValue {
        let time: JSONValue = .string(cache.lastUse.description)
        return [
            "ID": .string(cache.name), "Type": "regular", "Description": "layers and cache mounts",
            "InUse": .bool(cache.isInUse), "Shared": false, "Size": .integer(cache.bytes), "CreatedAt": time,
            "LastUsedAt": time, "UsageCount": 1,
        ]
    }
}
