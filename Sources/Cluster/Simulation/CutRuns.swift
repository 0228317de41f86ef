import Jobs
import SwarmCore
import SwarmModel

/// The runs that a job's history has cut before a checker could see them, because one plan made more than it holds.
struct CutRuns {
    /// Numbers that a job has used between two observations, and that have no run.
    private struct Gap {
        var count: Int
        /// The instants of the parents' runs on which the job has acted in that time.
        let instants: Set<Timestamp>
    }

    /// By job, as they were last observed.
    private var logs: [String: RunLog] = [:]
    /// By job, oldest first.
    private var gaps: [String: [Gap]] = [:]

    /// Each job must come after its parents.
    mutating func observe(_ jobs: [ScheduledJob]) {
        var cut: [String: Set<Timestamp>] = [:]
        for job in jobs {
            guard let former = logs[job.name], job.log.runs.count(where: \.state.isFinished) >= job.options.cronHistory
            else { continue }
            let seen: Int = job.log.runs.count { $0.number > former.lastNumber }
            let count: Int = Int(job.log.lastNumber) - Int(former.lastNumber) - seen
            guard count > 0 else { continue }
            var instants: Set<Timestamp> = []
            for parent in jobs where job.service.spec.parentJobNames.contains(parent.name) {
                let open: [JobRun] = ((logs[parent.name]?.runs ?? []) + parent.log.runs).filter {
                    !former.hasActed(on: $0, of: parent)
                }
                let stillOpen: [UInt64] = parent.log.runs.filter { !job.log.hasActed(on: $0, of: parent) }.map(\.number)
                instants.formUnion(open.filter { !stillOpen.contains($0.number) }.map(\.scheduledAt))
                instants.formUnion(cut[parent.name] ?? [])
            }
            cut[job.name] = instants
            gaps[job.name, default: []].append(Gap(count: count, instants: instants))
        }
        for job in jobs { logs[job.name] = job.log }
    }

    /// Returns whether a cut run can have been for that instant. It then stands for no other.
    mutating func takeRun(of name: String, for instant: Timestamp) -> Bool {
        guard let index = gaps[name]?.firstIndex(where: { $0.count > 0 && $0.instants.contains(instant) }) else {
            return false
        }
        gaps[name]?[index].count -= 1
        return true
    }
}

extension RunLog {
    fileprivate func hasActed(on run: JobRun, of parent: ScheduledJob) -> Bool {
        run.finishOrder ?? .max <= seenOfParents[parent.service.id] ?? 0
    }
}
