import SwarmModel

/// What one build of crun can do on this node.
enum CrunFitness: Sendable, Equatable {
    case full
    /// It cannot make a mount recursively read-only.
    case lacksReadOnlyMounts(String)
    case unsuitable(String)

    /// Blocks while it runs the program.
    init(of path: String, _ configuration: RuntimeConfiguration) {
        let trial: CrunTrial = CrunTrial(
            program: path, directory: configuration.runDirectory + "/crun-trial",
            cgroupParent: configuration.cgroupParent)
        let isChosen: Bool = configuration.runtimes.chosenName == NodeRuntimes.crun
        if let reason = CrunDetection.obstacle(version: trial.version, isChosen: isChosen)
            ?? trial.failure(mountOptions: [])
        {
            self = .unsuitable(reason)
        } else if ReadOnlyMount.reachesBelow, let reason = trial.failure(mountOptions: ["ro", "rro"]) {
            self = .lacksReadOnlyMounts(reason)
        } else {
            self = .full
        }
    }
}
