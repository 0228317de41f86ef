import HostSystem
package import Logging
package import SwarmCore
import SwarmModel

/// Finds out whether a node can run its containers with crun.
package enum CrunDetection {
    /// Older ones differ from runc without an error, as in `HOME` and the mode of a tmpfs.
    private static let oldestAutomaticVersion: [Int] = [1, 16]

    /// Adds crun to the runtimes if it is usable. Throws if it is their default, and they lack it.
    package static func complete(_ configuration: inout RuntimeConfiguration, logger: Logger) throws(SwarmError) {
        let named: String? = configuration.runtimes.added.first { $0.name == NodeRuntimes.crun }?.target
        let isChosen: Bool = configuration.runtimes.chosenName == NodeRuntimes.crun
        var problem: String = "it is not installed"
        if let path = named?.hasPrefix("/") == true ? named : Program.find(named ?? NodeRuntimes.crun) {
            let fitness: CrunFitness = CrunFitness(of: path, configuration)
            guard case .unsuitable(let found) = fitness else {
                return use(path, fitness, in: &configuration, logger: logger)
            }
            problem = found
            logger.log(
                level: isChosen ? .warning : .info, "crun is not suitable on this node",
                metadata: ["path": "\(path)", "reason": "\(found)"])
        }
        guard named == nil, isChosen else { return }
        throw SwarmError(
            .failedPrecondition, "--default-runtime crun: cannot use crun: \(problem). Remove the setting to use runc")
    }

    private static func use(
        _ path: String, _ fitness: CrunFitness, in configuration: inout RuntimeConfiguration, logger: Logger
    ) {
        configuration.runtimes.useCrun(at: path)
        configuration.crun = fitness
        logger.info("found crun", metadata: ["path": "\(path)", "default": "\(configuration.runtimes.defaultName)"])
        guard case .lacksReadOnlyMounts(let failure) = fitness else { return }
        logger.info("containers with read-only mounts use runc in place of crun", metadata: ["reason": "\(failure)"])
    }

    /// What a trial would not show. `text` is the output of `crun --version`.
    static func obstacle(version text: String, isChosen: Bool) -> String? {
        let words: [Substring] = text.split(whereSeparator: \.isWhitespace)
        guard words.count > 2, words.starts(with: ["crun", "version"]) else { return "`crun --version` fails" }
        let version: [Int] = words[2].split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
        if !isChosen, version.lexicographicallyPrecedes(oldestAutomaticVersion) {
            return "versions before 1.16 are used only with --default-runtime crun"
        }
        return ["SECCOMP", "CAP", "APPARMOR"].first { !words.contains("+\($0)"[...]) }.map {
            "it was built without \($0)"
        }
    }
}
