import Store
import SwarmCore
import SwarmNode

/// The log's format: the API's types, packed (decision 24).
struct PackedObjectCodec: ObjectCodec {
    func encode(_ transaction: Transaction) -> [UInt8] { pack { try Packed.encode(transaction) } }
    func encode(_ store: ObjectStore) -> [UInt8] {
        pack { try Packed.encode(store, expecting: 512 * (store.count + 2)) }
    }

    func decodeTransaction(_ bytes: [UInt8]) throws(SwarmError) -> Transaction {
        try decode(bytes, "log entry")
    }
    func decodeImage(_ bytes: [UInt8]) throws(SwarmError) -> StoreImage { try decode(bytes, "snapshot") }

    private func pack(_ encode: () throws -> [UInt8]) -> [UInt8] {
        do { return try encode() } catch {
            preconditionFailure("our own objects are always encodable: \(error)")
        }
    }

    private func decode<Value: Decodable>(_ bytes: [UInt8], _ what: String) throws(SwarmError) -> Value {
        do {
            return try Packed.decode(Value.self, from: bytes)
        } catch let newerFormat as SwarmError {
            throw newerFormat
        } catch {
            throw SwarmError(
                .internal, "a \(what) cannot be read; was it written by a newer swarmd?", cause: "\(error)")
        }
    }
}
