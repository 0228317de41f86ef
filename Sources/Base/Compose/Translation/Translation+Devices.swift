import SwarmCore
import SwarmModel

/// `gpus`, `deploy.resources.reservations.devices` and CDI names under `devices`, which all reserve CDI devices.
extension Translation {
    mutating func reserveDevices(_ service: Value.Entry, in spec: inout ServiceSpec) {
        var claims: [DeviceClaim] = (service.value["devices"]?.list ?? []).compactMap(\.cdiName)
            .compactMap { try? DeviceClaim($0) }
        let reserved: Value? = service.value["deploy"]?["resources"]?["reservations"]?["devices"]
        for (path, value) in [("gpus", service.value["gpus"]), ("deploy.resources.reservations.devices", reserved)] {
            guard let value, !value.isNull else { continue }
            let isGPU: Bool = path == "gpus"
            // `gpus: all` is one request with that count.
            var short = Value(.map([]), at: value.position)
            short["count"] = value
            for (index, item) in (value.list ?? [isGPU ? short : value]).enumerated() {
                do throws(SwarmError) { claims += try Self.deviceRequest(item, isGPU: isGPU).claims() } catch {
                    refuse(service.key, item, value.list == nil ? path : "\(path).\(index)", error.message)
                }
            }
        }
        guard !claims.isEmpty else { return }
        let own: [String] = spec.labels?[[DeviceClaim].label].map { [$0] } ?? []
        spec.labels?[[DeviceClaim].label] = (own + [claims.text]).joined(separator: ",")
    }

    private static func deviceRequest(_ item: Value, isGPU: Bool) throws(SwarmError) -> DeviceRequest {
        func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, reason) }
        guard let entries = item.entries else { throw invalid("must be a mapping, not \(item.kindName)") }
        var request = DeviceRequest()
        for entry in entries where !entry.key.hasPrefix("x-") && !entry.value.isNull {
            let (text, list): (String?, [Value]?) = (entry.value.text, entry.value.list)
            let texts: [String] = (list ?? []).compactMap { $0.spelling ?? $0.text }
            switch entry.key {
            case "driver" where text != nil: request.driver = text
            case "count" where text == "all": request.count = -1
            case "count" where Int(text ?? "") != nil: request.count = Int(text ?? "")
            case "device_ids" where texts.count == list?.count: request.deviceIDs = texts
            case "capabilities" where texts.count == list?.count: request.capabilities = [texts]
            case "options" where entry.value.entries?.isEmpty == true || list?.isEmpty == true: break
            case "options": throw invalid("CDI devices take no options. Remove them")
            case "driver": throw invalid("driver must be a string")
            case "count": throw invalid("count must be a whole number or all")
            case "device_ids", "capabilities": throw invalid("\(entry.key) must be a list of strings")
            default: throw invalid("\(entry.key) is not one of driver, count, device_ids and capabilities")
            }
        }
        let hasNames: Bool = request.deviceIDs?.isEmpty == false
        guard request.count == nil || !hasNames else { throw invalid("give either count or device_ids") }
        if request.count == nil, !hasNames { request.count = -1 }
        if isGPU { request.capabilities = [(request.capabilities?.first ?? []) + ["gpu"]] }
        return request
    }
}

extension Value {
    /// The name of the CDI device that an item of `devices` stands for; nil for a path.
    var cdiName: String? { (string ?? self["source"]?.string).flatMap { DeviceClaim.isQualifiedName($0) ? $0 : nil } }
}
