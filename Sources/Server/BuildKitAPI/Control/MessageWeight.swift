import SwiftProtobuf

/// Estimates the memory that a build takes for a message, with the copies that its translation makes.
///
/// `lists` are the options that are split at their commas.
private func weight(of message: some Message, items: Int, lists: [String?]) -> Int {
    let encoded: [UInt8] = (try? message.serializedBytes()) ?? []
    let commas = lists.reduce(0) { $0 + ($1 ?? "").utf8.count { $0 == UInt8(ascii: ",") } }
    return 2 * encoded.count + 96 * (items + commas)
}

extension WireSolve {
    var heldBytes: Int {
        let outputs = exporters.reduce(firstExporterOptions.count) { $0 + 1 + $1.options.count }
        return weight(
            of: self, items: options.count + outputs + caches.imports.count + caches.exports.count,
            lists: [options["add-hosts"], firstExporterOptions["name"]] + exporters.map { $0.options["name"] })
    }
}

extension WireFrontendCall {
    var heldBytes: Int {
        let graphs = inputs.values.reduce(0) { $0 + 1 + $1.operations.count + $1.facts.count }
        return weight(of: self, items: options.count + graphs + sourcePolicies.count, lists: [options["add-hosts"]])
    }
}
