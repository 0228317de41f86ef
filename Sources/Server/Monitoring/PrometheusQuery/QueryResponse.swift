import FoundationEssentials
import SwarmCore

/// The body of a response of Prometheus' `/api/v1/query`.
struct QueryResponse: Decodable {
    private static let longestError: Int = 200

    /// `[TIME, "VALUE"]`.
    private struct Point: Decodable {
        var text: String

        init(from decoder: any Decoder) throws {
            var pair: any UnkeyedDecodingContainer = try decoder.unkeyedContainer()
            _ = try pair.decode(Double.self)
            text = try pair.decode(String.self)
        }
    }

    private struct Series: Decodable {
        /// Nil for a native histogram.
        var value: Point?
    }

    private struct Content: Decodable {
        /// Nil if the result is neither a scalar nor an instant vector of numbers.
        var points: [Point]?

        private enum CodingKeys: CodingKey { case resultType, result }

        init(from decoder: any Decoder) throws {
            let fields: KeyedDecodingContainer<CodingKeys> = try decoder.container(keyedBy: CodingKeys.self)
            switch try fields.decode(String.self, forKey: .resultType) {
            case "scalar": points = [try fields.decode(Point.self, forKey: .result)]
            case "vector":
                let series: [Series] = try fields.decode([Series].self, forKey: .result)
                if series.allSatisfy({ $0.value != nil }) { points = series.compactMap(\.value) }
            default: break
            }
        }
    }

    private var status: String
    private var error: String?
    private var data: Content?

    /// The sum of the result's values. Viewers see the errors, so those quote nothing but Prometheus' own message.
    static func total(status: UInt, body: [UInt8]) throws(SwarmError) -> Double {
        func failure(_ text: String) -> SwarmError { SwarmError(.unavailable, text) }
        let response: QueryResponse? = try? JSONDecoder().decode(QueryResponse.self, from: Data(body))
        if let error = response?.error {
            let text: String = String(String.UnicodeScalarView(error.unicodeScalars.prefix(longestError)))
            throw failure("Prometheus refused the query: \(text.debugDescription)")
        }
        guard status == 200, response?.status == "success", let content = response?.data else {
            throw failure("the server answered with status \(status) and no result: check swarmd's --prometheus-url")
        }
        guard let points = content.points else {
            throw failure("the query must return a scalar or an instant vector of numbers")
        }
        guard !points.isEmpty else {
            throw failure("the query returned no series; append `or vector(0)` if that means no load")
        }
        let values: [Double] = points.map { Double($0.text) ?? .nan }
        guard values.allSatisfy({ $0.isFinite && $0 >= 0 }) else {
            throw failure("the query returned a value that is negative, infinite or NaN")
        }
        return values.reduce(0, +)
    }
}
