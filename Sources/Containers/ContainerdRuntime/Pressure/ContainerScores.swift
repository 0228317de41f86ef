import Execution
import FoundationEssentials
import Glibc
import HostSystem

/// Writes the OOM scores of one container's processes.
struct ContainerScores: Sendable {
    /// Holds the ``OwnScores`` across restarts of the daemon. It is on a tmpfs.
    let file: String
    let initial: Int

    func raise(_ processes: [pid_t], by raise: Int) {
        let stored: OwnScores? = try? JSONDecoder().decode(OwnScores.self, from: Data(SystemFile.text(file).utf8))
        var scores: OwnScores = stored ?? OwnScores()
        let present: [(process: pid_t, value: Int)] = processes.compactMap { id in OOMScore.of(id).map { (id, $0) } }
        let values: [Int: Int] = scores.raise(Set(present.map(\.value)), by: raise, initial: initial)
        if scores != stored {
            // Unrecorded, a raise would count as the program's own, and the next one would add to it.
            guard let data = try? JSONEncoder().encode(scores),
                (try? InPlaceFile.write(String(decoding: data, as: UTF8.self), to: file, syncs: false)) != nil
            else { return }
        }
        for (process, value) in present {
            guard let new = values[value], new != value, OOMScore.of(process) == value else { continue }
            OOMScore.set(new, of: process)
        }
    }
}
