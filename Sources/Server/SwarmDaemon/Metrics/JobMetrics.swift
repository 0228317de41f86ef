import Diagnostics
import Jobs
import SwarmCore
import SwarmModel
import Telemetry

/// The metrics of a scheduled job. They come from its run log, so all managers report the same.
enum JobMetrics {
    static func add(_ service: Service, _ labels: LabelSet, to page: inout MetricsPage) {
        guard let job = ScheduledJob(service) else { return }
        for state in JobRun.State.allCases {
            let more: LabelSet = ["state": state.rawValue]
            if state.isFinished {
                page.counter("swarmd_job_runs_total", "Runs that have ended.", job.log.total(state), labels, more)
            } else {
                page.gauge("swarmd_job_active_runs", "Runs that wait or run.", job.log.runs(state).count, labels, more)
            }
        }
        let isFailing = JobFailure(of: service) != nil
        page.gauge("swarmd_job_failing", "Whether the latest run failed or was missed.", isFailing ? 1 : 0, labels)
        if let time = job.nextRun {
            page.gauge("swarmd_job_next_run_timestamp_seconds", "When the next run is due.", time.seconds, labels)
        }
        if let time = job.log.lastSuccess {
            page.gauge("swarmd_job_last_success_timestamp_seconds", "When a run last succeeded.", time.seconds, labels)
        }
        if let run = job.log.runs.last(where: { $0.startedAt != nil && $0.endedAt != nil }),
            let start = run.startedAt, let end = run.endedAt
        {
            let seconds = Double((end - start).wholeNanoseconds) / 1e9
            page.gauge("swarmd_job_last_duration_seconds", "How long the last finished run took.", seconds, labels)
        }
    }
}
