import Execution
import FoundationEssentials
import Glibc
import HostSystem

/// Writes the OOM scores of one container's processes.
struct ContainerScores: Sendable {
    /// Holds the ``OwnScores`` across restarts of the daemon. It is on a tmpfs.
    let file: String
    let initial: Int
    let firstProcess: pid_t?

    func raise(_ processes: [pid_t], by raise: Int) {
        let stored: OwnScores? = try? JSONDecoder().decode(OwnScores.self, from: Data(SystemFile.text(file).utf8))
        var scores: OwnScores = stored ?? OwnScores(added: scoreOfEarlierRelease.map { [$0] } ?? [])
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

    /// Release 0.4 gave all processes of a container one score, and kept no file.
    private var scoreOfEarlierRelease: Int? {
        guard let firstProcess, Self.startTicks(of: firstProcess) < Self.startTicks(of: getpid()) else { return nil }
        return OOMScore.of(firstProcess)
    }

    private static func startTicks(of process: pid_t) -> Int {
        // The command may hold spaces and brackets, so the fields are counted from the last bracket.
        let fields = SystemFile.text("/proc/\(process)/stat").split(separator: ")").last?.split(separator: " ")
        return fields?.dropFirst(19).first.flatMap { Int($0) } ?? 0
    }
}
