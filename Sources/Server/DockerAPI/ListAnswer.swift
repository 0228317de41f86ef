import EngineHTTP
import NIOCore
import NIOHTTP1
import SwarmModel

/// Writes one object of a list as JSON, or nothing of one that is gone.
protocol ListedObjects: Sendable {
    mutating func write(_ id: ObjectID, to json: OrderedJSON) throws
}

/// Objects that are at hand. They share their large strings with the store, so only their JSON would take memory.
struct ListedValues<Value: Encodable & Sendable>: ListedObjects {
    private var rest: ArraySlice<Value>

    static func response(_ values: [Value]) throws -> Response {
        try ListAnswer.response(values.map { _ in "" }, ListedValues(rest: values[...]))
    }

    mutating func write(_: ObjectID, to json: OrderedJSON) throws {
        if let value = rest.popFirst() { try json.write(value) }
    }
}

/// A list of objects in the making, piece by piece.
///
/// A short list is one body. A long one is written while the client reads it: ten thousand tasks take no more memory
/// than a piece of them, and a client that reads slowly slows down its own answer alone.
struct ListAnswer<Objects: ListedObjects>: Sendable {
    /// A little more than this, in bytes, which a socket takes at once.
    static var pieceBytes: Int { 128 << 10 }

    private var ids: ArraySlice<ObjectID>
    private var objects: Objects
    private var isBegun = false
    private var isOver = false

    private init(_ ids: [ObjectID], _ objects: Objects) { (self.ids, self.objects) = (ids[...], objects) }

    static func response(_ ids: [ObjectID], _ objects: Objects) throws -> Response {
        var answer = ListAnswer(ids, objects)
        let first = try answer.next(OrderedJSON())
        guard !answer.isOver else { return Response(.ok, headers: Response.jsonHeaders, body: .bytes(first)) }
        return Response(
            .ok, headers: Response.jsonHeaders,
            body: .stream { [answer] writer in
                try await writer.write(first)
                var rest = answer
                let json = OrderedJSON()
                while !rest.isOver { try await writer.write(try rest.next(json)) }
            })
    }

    private mutating func next(_ json: OrderedJSON) throws -> ByteBuffer {
        json.text.removeAll()
        if !isBegun { json.text.write(ascii: "[") }
        while json.text.bytes.count < Self.pieceBytes, let id = ids.popFirst() {
            if isBegun { json.text.write(ascii: ",") }
            isBegun = true
            try objects.write(id, to: json)
        }
        isOver = ids.isEmpty
        if isOver { json.text.write(raw: "]\n".utf8) }
        return ByteBuffer(bytes: json.text.bytes)
    }
}
