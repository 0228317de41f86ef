import Ports
import SwarmCore
import SwarmModel

extension HostSettings {
    /// Also takes CDI names out of the host's devices, where clients from before CDI put them.
    mutating func addDeviceRequests(_ asked: [DeviceRequest]) throws(SwarmError) {
        let names: [String] = devices.map(\.hostPath).filter(DeviceClaim.isQualifiedName)
        devices.removeAll { DeviceClaim.isQualifiedName($0.hostPath) }
        let requests: [DeviceRequest] = asked + (names.isEmpty ? [] : [DeviceRequest(driver: "cdi", deviceIDs: names)])
        var claims: [DeviceClaim] = []
        for request in requests { claims += try request.claims() }
        guard claims.count <= DeviceClaim.maximumCount else {
            throw SwarmError(.invalidArgument, "a container can ask for at most \(DeviceClaim.maximumCount) devices")
        }
        (deviceRequests, deviceClaims) = (requests.isEmpty ? nil : requests, claims.isEmpty ? nil : claims)
    }

    /// `HostConfig.DeviceRequests`.
    var shownDeviceRequests: JSONValue {
        guard let deviceRequests else { return .null }
        return .array(
            deviceRequests.map { request -> JSONValue in
                let capabilities: JSONValue = request.capabilities.map { .array($0.map { .strings($0) }) } ?? .null
                let names: JSONValue = request.deviceIDs.map { .strings($0) } ?? .null
                return [
                    "Driver": .string(request.driver ?? ""), "Count": .integer(request.count ?? 0), "DeviceIDs": names,
                    "Capabilities": capabilities, "Options": request.options == nil ? .null : .object([]),
                ]
            })
    }
}

extension DeviceInventory {
    /// `DiscoveredDevices` of `GET /info`.
    var shownDevices: JSONValue { .array(devices.map { ["Source": "cdi", "ID": .string($0.id.qualifiedName)] }) }

    /// `GenericResources` of `GET /info`: those of the node's settings, and the devices that it advertises.
    func shownResources(beside own: [GenericResource]) -> JSONValue {
        var description = NodeDescription(resources: Resources(genericResources: own.isEmpty ? nil : own))
        description.offer(devices)
        return description.resources.genericResources.map { .value($0) } ?? .null
    }
}
