package import SwarmCore

/// An item of Docker's `HostConfig.DeviceRequests`, which `--gpus` and Compose's device reservations are written as.
package struct DeviceRequest: Sendable, Equatable, Codable {
    /// They choose among NVIDIA's libraries. A CDI device brings all of them.
    private static let nvidiaCapabilities: Set<String> = [
        "nvidia", "compute", "compat32", "graphics", "utility", "video", "display", "ngx",
    ]

    package var driver: String?
    /// -1 is all.
    package var count: Int?
    package var deviceIDs: [String]?
    /// Alternatives, each with all that the device must be able to do.
    package var capabilities: [[String]]?
    package var options: [String: String]?

    package init(
        driver: String? = nil, count: Int? = nil, deviceIDs: [String]? = nil, capabilities: [[String]]? = nil
    ) {
        (self.driver, self.count, self.deviceIDs, self.capabilities) = (driver, count, deviceIDs, capabilities)
    }

    /// The same in CDI's terms. Throws for what CDI cannot express.
    package func claims() throws(SwarmError) -> [DeviceClaim] {
        let (names, count): ([String], Int) = (deviceIDs ?? [], count ?? 0)
        if let option = options?.keys.min() {
            throw Self.invalid("CDI devices take no options, such as \(option.debugDescription). Remove them")
        }
        guard count >= -1, names.count <= DeviceClaim.maximumCount else {
            throw Self.invalid("ask for all devices, or for at most \(DeviceClaim.maximumCount)")
        }
        guard names.isEmpty || count == 0 || driver == "cdi" && count == -1 else {
            throw Self.invalid("cannot set both Count and DeviceIDs. For several IDs, write --gpus '\"device=0,1\"'")
        }
        guard names.isEmpty else {
            return try names.map { name throws(SwarmError) in
                if DeviceClaim.isQualifiedName(name) { return try DeviceClaim(name) }
                return try DeviceClaim(try kind() + "=" + name)
            }
        }
        return count == 0 ? [] : [try DeviceClaim(try kind() + (count < 0 ? "=\(DeviceClaim.all)" : ":\(count)"))]
    }

    private func kind() throws(SwarmError) -> String {
        let driver: String = driver ?? ""
        if DeviceClaim.isKind(driver) { return driver }
        let vendor: String = ["", "cdi"].contains(driver) ? "" : driver.contains(".") ? driver + "/" : driver + ".com/"
        let alternatives: [[String]] = (capabilities ?? []).filter { !$0.isEmpty }
        if alternatives.isEmpty, !vendor.isEmpty { return vendor + "gpu" }
        for wanted in alternatives {
            let classes: Set<String> = Set(wanted.map { Self.nvidiaCapabilities.contains($0) ? "gpu" : $0 })
            if classes.count == 1, let only = classes.first { return vendor + only }
        }
        throw Self.invalid(
            "could not select device driver \(driver.debugDescription) with capabilities: \(alternatives). "
                + "Ask for the capability gpu, or name a CDI device as vendor.com/class=name")
    }

    private static func invalid(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "invalid device request: \(reason)")
    }

    enum CodingKeys: String, CodingKey {
        case driver = "Driver"
        case count = "Count"
        case deviceIDs = "DeviceIDs"
        case capabilities = "Capabilities"
        case options = "Options"
    }
}
