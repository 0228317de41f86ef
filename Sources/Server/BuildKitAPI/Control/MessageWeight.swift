import SwiftProtobuf

/// Estimates the memory that a build takes for a message, with the copies that its translation makes.
private func weight(of message: some Message, items: Int) -> Int {
    let encoded: [UInt8] = (try? message.serializedBytes()) ?? []
    // Some options are lists with commas.
    return 2 * encoded.count + 96 * (items + encoded.count { $0 == UInt8(ascii: ",") })
}

extension WireSolve {
    var heldBytes: Int {
        let outputs = exporters.reduce(firstExporterOptions.count) { $0 + 1 + $1.options.count }
        return weight(of: self, items: options.count + outputs + caches.imports.count + caches.exports.count)
    }
}

extension WireFrontendCall {
    var heldBytes: Int {
        let graphs = inputs.values.reduce(0) { $0 + 1 + $1.operations.count + $1.facts.count }
        return weight(of: self, items: options.count + graphs + sourcePolicies.count)
    }
}
