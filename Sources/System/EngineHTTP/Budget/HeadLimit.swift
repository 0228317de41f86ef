import NIOHTTP1

/// The limits on a request's URL and headers.
enum HeadLimit {
    /// As in Go's server. dockerode repeats a body's whole specification in the URL.
    static let bytes = 1 << 20
    static let headers = 256
    /// Parameters and path segments together. Each costs far more memory than its one or two bytes.
    static let urlParts = 10_000
    /// A connection ends after a larger head, because its buffers never shrink.
    static let keptBytes = 128 << 10

    static var refusal: Response {
        .error(
            .requestHeaderFieldsTooLarge,
            "the request's URL and headers exceed the limit of \(bytes >> 20) MiB, \(headers) headers or \(urlParts) "
                + "parameters. Send large values only in the body")
    }

    static func hasTooManyParts(_ url: String) -> Bool {
        guard url.utf8.count > urlParts else { return false }
        let path = url.utf8.prefix { $0 != UInt8(ascii: "?") }
        return path.count { $0 == UInt8(ascii: "/") } + url.utf8.count { $0 == UInt8(ascii: "&") } > urlParts
    }
}
