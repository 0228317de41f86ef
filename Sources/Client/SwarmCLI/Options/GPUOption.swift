import SwarmCore
import SwarmModel

/// `--gpus all`, `--gpus 2`, or fields such as `driver=nvidia,"device=0,1"`.
enum GPUOption {
    static func check(_ text: String) throws(SwarmError) { _ = try parse(text).claims() }

    static func parse(_ text: String) throws(SwarmError) -> DeviceRequest {
        var request = DeviceRequest(capabilities: [["gpu"]])
        var seen: Set<String> = []
        for field in try CommaFields.parse(text) {
            let pair: (key: String, value: String?) = field.keyAndValue
            let (key, value): (String, String) = (pair.value == nil ? "count" : pair.key, pair.value ?? field)
            guard seen.insert(key).inserted else {
                throw invalid("gpu request key '\(key)' can be specified only once")
            }
            let items: [String] = value.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            switch key {
            case "driver": request.driver = value
            case "device": request.deviceIDs = items
            case "capabilities": request.capabilities = [items + ["gpu"]]
            case "options": request.options = [value.keyAndValue.key: value.keyAndValue.value ?? ""]
            case "count":
                request.count = value == "all" ? -1 : Int(value)
                guard request.count != nil else { throw invalid("count must be an integer or all, not '\(value)'") }
            default: throw invalid("unexpected key '\(key)' in '\(field)'")
            }
        }
        if request.count == nil, request.deviceIDs == nil { request.count = 1 }
        return request
    }

    /// A service's labels with the flag's GPUs in the place of those that it had. Other CDI devices stay.
    static func apply(_ flags: ParsedFlags, to labels: [String: String]?) throws(SwarmError) -> [String: String]? {
        guard flags.isSet("gpus") else { return labels }
        var claims: [DeviceClaim] = ServiceOptions(labels: labels).containerCDIDevices
        if !flags.isSet("container-cdi-devices") { claims.removeAll(where: \.isForGPUs) }
        for text in flags.list("gpus") { claims += try parse(text).claims() }
        var labels: [String: String] = labels ?? [:]
        labels[[DeviceClaim].label] = claims.isEmpty ? nil : claims.text
        return labels
    }

    private static func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, reason) }
}
