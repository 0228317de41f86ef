package import SwarmModel

/// What a node creates a volume with. A volume that exists already keeps its own.
package struct VolumeDefinition: Sendable, Hashable, Codable {
    package var name: String
    package var driver: String
    package var options: [String: String]
    package var labels: [String: String]

    package init(name: String, driver: String?, options: [String: String]?, labels: [String: String]?) {
        (self.name, self.options, self.labels) = (name, options ?? [:], labels ?? [:])
        let plain: String = String((driver ?? "").dropLast(driver?.hasSuffix(":latest") == true ? 7 : 0))
        self.driver = plain.isEmpty ? "local" : plain
    }

    /// Nil unless the mount names a volume.
    package init?(_ mount: Mount) {
        guard ["", "volume"].contains(mount.type ?? ""), let name = mount.source, !name.isEmpty else { return nil }
        let driver: Driver? = mount.volumeOptions?.driverConfig
        self.init(name: name, driver: driver?.name, options: driver?.options, labels: mount.volumeOptions?.labels)
    }

    /// True for an external volume, which is used as it is.
    package var isEmpty: Bool { driver == "local" && options.isEmpty && labels.isEmpty }

    /// The keys of a stack file that the existing volume does not follow. Values are left out: they may be passwords.
    package func differences(from existing: VolumeDefinition) -> [String] {
        // Of a volume that somebody has created by hand, only what is asked for counts.
        let isOwn: Bool = existing.labels[StackLabel.namespace] != nil
        let countsStorage: Bool = isOwn || driver != "local" || !options.isEmpty
        func keys(_ wanted: [String: String], _ found: [String: String]) -> [String] {
            Set(wanted.keys).union(found.keys).filter { wanted[$0] != found[$0] }.sorted()
        }
        let storage: [String] =
            (driver == existing.driver ? [] : ["driver"]) + keys(options, existing.options).map { "driver_opts." + $0 }
        let names: [String] = keys(labels, existing.labels).filter {
            !$0.hasPrefix("com.docker.") && (isOwn || labels[$0] != nil)
        }
        return (countsStorage ? storage : []) + names.map { "labels." + $0 }
    }

    enum CodingKeys: String, CodingKey { case name = "Name", driver = "Driver", options = "Options", labels = "Labels" }
}

/// The response of `POST /swarmd/volume-comparison`: which of the request's volumes the nodes have in another form.
package struct VolumeComparison: Sendable, Equatable, Codable {
    package struct Request: Sendable, Codable {
        package var volumes: [VolumeDefinition]

        package init(_ volumes: [VolumeDefinition]) { self.volumes = volumes }

        enum CodingKeys: String, CodingKey { case volumes = "Volumes" }
    }

    package struct Difference: Sendable, Equatable, Codable {
        package var name: String
        /// The host name.
        package var node: String
        package var keys: [String]

        package init(name: String, node: String, keys: [String]) {
            (self.name, self.node, self.keys) = (name, node, keys)
        }

        enum CodingKeys: String, CodingKey { case name = "Name", node = "Node", keys = "Keys" }
    }

    package static let route: String = "/swarmd/volume-comparison"
    package static let maximumVolumes: Int = 1000

    package var differences: [Difference] = []
    /// Whether every node has answered.
    package var isComplete: Bool = false

    package init() {}

    enum CodingKeys: String, CodingKey { case differences = "Differences", isComplete = "IsComplete" }
}
