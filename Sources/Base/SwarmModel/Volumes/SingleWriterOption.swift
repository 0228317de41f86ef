/// What a service's own spec shows about `volume.single-writer`.
package struct SingleWriterOption {
    package static let label: String = ServiceOptionTable.prefix + "volume.single-writer"

    private let spec: ServiceSpec
    private let volumes: [WritableStorage]

    /// Nil unless the option is set.
    package init?(_ spec: ServiceSpec) {
        guard spec.hasSingleWriter else { return nil }
        self.spec = spec
        volumes = spec.writableStorage.filter { $0.kind == .volume }
    }

    var problems: [String] {
        var found: [String] = []
        if let shared = volumes.first(where: { $0.access == .shared }), let setting = spec.settingForSeveralTasks {
            found.append(
                "\(Self.label) cannot be used with \(setting): all tasks would write to \(shared). Run one task, or "
                    + "put {{.Task.Slot}} into the name of a replicated service's volume")
        }
        if let volume = volumes.first, !spec.options.canarySteps.isEmpty {
            found.append(
                "\(Self.label) cannot be used with canary.steps: both versions would write to \(volume). Remove "
                    + "canary.steps")
        }
        return found
    }

    package var warnings: [String] {
        var found: [String] = []
        if volumes.isEmpty {
            found.append("volume.single-writer protects nothing: \(spec.name) writes to no named volume")
        }
        if spec.update.isStartFirst || spec.rollback.isStartFirst {
            found.append("with volume.single-writer, \(spec.name) is replaced stop-first in spite of start-first")
        }
        return found
    }
}

extension ServiceSpec {
    package var hasSingleWriter: Bool { labels?[SingleWriterOption.label] != nil && options.volumeSingleWriter }

    /// Whether an update runs a slot's new task beside the old one. Ask this, not the update order.
    package var startsFirst: Bool { startsFirst(under: update) }

    /// The same for the settings of an update or of a rollback.
    package func startsFirst(under config: UpdateConfig) -> Bool {
        config.isStartFirst && !isSidecar && !hasSingleWriter
    }

    /// Whether the service gets new tasks without a further request.
    package var keepsStartingTasks: Bool { isJob ? isScheduledJob : isGlobal || replicas > 0 }
}

extension SwarmTask {
    package var isSingleWriter: Bool { serviceLabels?[SingleWriterOption.label] != nil && options.volumeSingleWriter }
}
