import NIOHTTP1

/// Lets the first request of a connection set the `Authorization` header for all later ones.
///
/// A proxy that copies bytes, such as `swarmctl system dial-stdio`, limits its client to a token in this way.
struct KeptAuthorization {
    private var isFirst = true
    private var kept: [String] = []

    mutating func apply(to head: inout HTTPRequestHead) {
        for value in kept { head.headers.add(name: "Authorization", value: value) }
        if isFirst, head.headers.contains(name: "x-swarmd-keep-authorization") { kept = head.headers["authorization"] }
        isFirst = false
    }
}
