/// What a request to create or change a service says about harm to data.
///
/// A request that says nothing, as those of Docker's clients do, is refused only for the gravest harm.
package enum DataConsent: String, Sendable {
    case accept, refuse

    /// The name of the query parameter. Release 0.5 and Docker Engine ignore it.
    package static let parameter: String = "dataLoss"
    /// The name of `swarmctl`'s flag.
    package static let flag: String = "accept-data-loss"
    /// The service label of a client that has neither. It lists what is given up, so it accepts no other loss.
    package static let label: String = ServiceOptionTable.prefix + flag
}

extension ServiceSpec {
    /// The volumes and paths that ``DataConsent/label`` names.
    package var givenUpData: [String] {
        labels?[DataConsent.label]?.split(separator: ",").map { String($0.drop(while: \.isWhitespace)) } ?? []
    }

    /// A quick test that needs no store. It is false for most changes.
    package func mayHarmData(after old: ServiceSpec?) -> Bool {
        guard !isOneOff else { return false }
        let mounts: [Mount] = taskTemplate.containerSpec?.mounts ?? []
        let writes: Bool = mounts.contains { WritableStorage($0) != nil }
        guard let old else { return writes || Database(serverOf: taskTemplate.containerSpec) != nil }
        guard taskTemplate.hasSameMounts(as: old.taskTemplate),
            taskTemplate.containerSpec?.dataDirectory == old.taskTemplate.containerSpec?.dataDirectory
        else { return true }
        return writes
            && (replicas > old.replicas || startsFirst != old.startsFirst
                || settingForSpreading != old.settingForSpreading
                || settingForSeveralTasks != old.settingForSeveralTasks
                || taskTemplate.constraintTexts != old.taskTemplate.constraintTexts)
    }
}
