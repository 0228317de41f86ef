import Admission
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// The planner's step that creates the job for each release command that is due.
enum ReleaseStart {
    static func run(in draft: inout StoreDraft, at now: Timestamp, using generator: inout some RandomNumberGenerator) {
        for var service in draft.store.services(with: .releaseWithoutJob) where !draft.isFull {
            guard service.updateStatus?.awaitsReleaseRetry != true,
                ReleaseRun.unfinishedTask(of: service, in: draft.store) == nil
            else { continue }
            do throws(SwarmError) {
                let job: Service = try job(for: service, id: Identifier.random(using: &generator), in: draft.store, now)
                draft.put(.service(job))
                service.pendingRelease?.jobID = job.id
            } catch {
                service.failRelease("could not start: " + error.message, in: draft.store, at: now)
            }
            draft.put(.service(service))
        }
    }

    /// Admission has judged the service, so the job is confined as that is.
    private static func job(
        for service: Service, id: ObjectID, in store: ObjectStore, _ now: Timestamp
    ) throws(SwarmError) -> Service {
        guard service.quarantine == nil else {
            throw SwarmError(.failedPrecondition, "the service is quarantined. Release its quarantine first")
        }
        var job = Service(id: id, spec: try OneOffJob(releaseOf: service, id: id, in: store).spec)
        job.spec.mode.replicatedJob = ReplicatedJobMode(maxConcurrent: 1, totalCompletions: 1)
        job.jobStatus = JobStatus(jobIteration: ObjectVersion(index: 0), lastExecution: now)
        job.registryAuth = service.registryAuth
        job.volumeRule = service.volumeRule
        job.imageRule = service.imageRule
        job.isRestricted = service.isRestricted
        job.imposedRules = service.imposedRules
        PolicySet(store).imposeRules(on: &job)
        return job
    }
}
