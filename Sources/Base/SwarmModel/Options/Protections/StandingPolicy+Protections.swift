extension StandingPolicy {
    /// `target` with the protections of a later version that it lacks, and that cannot have made that version fail.
    ///
    /// So a return to other tasks opens no port, ends no backups, and does not run a scheduled job at once.
    package static func keepingProtections(of later: ServiceSpec, in target: ServiceSpec) -> ServiceSpec {
        var result: ServiceSpec = target
        func attempt(_ edit: (inout ServiceSpec) -> Void) {
            var next: ServiceSpec = result
            edit(&next)
            if next != result, OptionValidation.problem(of: next, replacing: result) == nil { result = next }
        }
        func copyFeature(_ prefix: String) {
            let keys: [String] = ServiceOptionTable.rows.map(\.key).filter { $0.hasPrefix(prefix) }
            attempt { $0.copyOptions(keys, from: later) }
        }
        // The nodes may be unable to filter another network.
        let isFiltered: Bool = Set(target.attachments.map(\.target)).isSubset(of: later.attachments.map(\.target))
        // A list that admits everybody to some ports, as the mesh's does, describes the ports of its version.
        let isAboutPorts: Bool = later.options.allowFrom?.contains { $0.source == .anybody } == true
        for key in ["publish.address", "publish.from"] + (isFiltered && !isAboutPorts ? ["allow.from"] : [])
        where target.labels?[ServiceOptionTable.prefix + key] == nil {
            attempt { $0.copyOptions([key], from: later) }
        }
        attempt { $0.addPortAddresses(later.options.portAddresses, of: later) }
        if later.options.backupSchedule != nil, target.options.backupSchedule == nil, target.hasTrackableVolume {
            copyFeature("backup.")
        }
        if later.isScheduledJob, target.isJob, !target.isScheduledJob { copyFeature("cron.") }
        return result
    }
}
